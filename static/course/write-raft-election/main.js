const node = require("faultline/node");

let term = 0;
let role = "follower";
const store = new Map();
/** @type {{ term: number, command: any }[]} */
const log = [];

// Without votes, every node leads the same term.
function startElection() {
  term += 1;
  role = "leader";
  node.report({ type: "leader", term });
}

setTimeout(startElection, 400 + 400 * Math.random());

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
    log.push({ term, command });
    for (const peer of node.peers) {
      node.send(peer, { type: "append", command });
    }
    node.reply(request, apply(command));
  });
}

node.on("append", ({ body }) => {
  log.push({ term, command: body.command });
  apply(body.command);
});

node.show(() => ({ term, role, entries: log.length, store }));
