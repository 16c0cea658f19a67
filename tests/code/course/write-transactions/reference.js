const node = require("faultline/node");

/** The value of each key, with the version of the transaction that wrote it. */
const store = new Map();
/** A Lamport clock. */
let clock = 0;

const isNewer = (a, b) => a.time > b.time || (a.time === b.time && a.node > b.node);

function apply({ writes, version }) {
  clock = Math.max(clock, version.time);
  for (const [key, value] of writes) {
    if (!store.has(key) || isNewer(version, store.get(key).version)) store.set(key, { value, version });
  }
}

function replicate(peer, commit) {
  return node.rpc(peer, { type: "replicate", ...commit }).catch(() => replicate(peer, commit));
}

node.on("txn", (request) => {
  const writes = new Map();
  const txn = request.body.txn.map(([op, key, value]) => {
    if (op === "r") return [op, key, writes.get(key) ?? store.get(key)?.value ?? null];
    writes.set(key, value);
    return [op, key, value];
  });
  if (writes.size > 0) {
    const commit = { writes: [...writes], version: { time: clock + 1, node: node.id } };
    apply(commit);
    for (const peer of node.peers) replicate(peer, commit);
  }
  node.reply(request, { type: "txn_ok", txn });
});

node.on("replicate", (request) => {
  apply(request.body);
  node.reply(request, { type: "replicate_ok" });
});
