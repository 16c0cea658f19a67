const node = require("faultline/node");

const store = new Map();
/** @type {{ type: string }[]} */
const log = [];

/**
 * The state machine: applies a command, returns the reply.
 * @param {any} command
 */
function apply({ type, key, value, from, to }) {
  if (type !== "write" && !store.has(key)) {
    return { type: "error", code: 20, text: "no such key" };
  }
  if (type === "read") {
    return { type: "read_ok", value: store.get(key) };
  }
  if (type === "cas" && store.get(key) !== from) {
    return { type: "error", code: 22, text: "value differs" };
  }
  store.set(key, type === "cas" ? to : value);
  return { type: `${type}_ok` };
}

// Without a leader, each log has its own order.
for (const type of ["read", "write", "cas"]) {
  node.on(type, (request) => {
    const command = request.body;
    log.push(command);
    for (const peer of node.peers) {
      node.send(peer, { type: "append", command });
    }
    node.reply(request, apply(command));
  });
}

node.on("append", ({ body }) => {
  log.push(body.command);
  apply(body.command);
});

node.show(() => ({ log: log.map(({ type }) => type), store }));
