const node = require("faultline/node");

const BATCH_MS = 200;
const seen = new Set();
/** The values to send next, by peer. */
const batches = new Map();

/** Returns this node's neighbors in a star around the first node. */
function overlay() {
  return node.id === node.ids[0] ? node.peers : [node.ids[0]];
}

function enqueue(peer, messages) {
  batches.set(peer, [...(batches.get(peer) ?? []), ...messages]);
}

function spread(message, source) {
  if (seen.has(message)) return;
  seen.add(message);
  for (const peer of overlay()) {
    if (peer !== source) enqueue(peer, [message]);
  }
}

setInterval(() => {
  for (const [peer, messages] of batches) {
    node.rpc(peer, { type: "gossip", messages }, 300).catch(() => enqueue(peer, messages));
  }
  batches.clear();
}, BATCH_MS);

node.on("broadcast", (request) => {
  spread(request.body.message, request.src);
  node.reply(request, { type: "broadcast_ok" });
});

node.on("gossip", (request) => {
  for (const message of request.body.messages) spread(message, request.src);
  node.reply(request, { type: "gossip_ok" });
});

node.on("read", (request) => {
  const messages = [...seen];
  node.reply(request, { type: "read_ok", messages });
});

node.show(() => ({ seen }));
