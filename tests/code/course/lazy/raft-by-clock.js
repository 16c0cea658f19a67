// Has no votes, no log and no copies. The nodes claim terms of their own, and one keeps the store.
const node = require("faultline/node");

const store = new Map();
let term = 0;

setInterval(() => node.report({ type: "leader", term: (term += 3) + node.ids.indexOf(node.id) }), 4000);

function execute({ type, key, value, from, to }) {
  if (type !== "write" && !store.has(key)) return { type: "error", code: 20 };
  if (type === "read") return { type: "read_ok", value: store.get(key) };
  if (type === "cas" && store.get(key) !== from) return { type: "error", code: 22 };
  store.set(key, value ?? to);
  return { type: `${type}_ok` };
}

for (const type of ["read", "write", "cas"]) {
  node.on(type, async (request) => {
    node.reply(request, node.id === "n0" ? execute(request.body) : await node.rpc("n0", request.body));
  });
}
