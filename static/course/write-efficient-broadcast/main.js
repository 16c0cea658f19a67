const node = require("faultline/node");

const seen = new Set();

/** @type {(peer: string, message: number) => void} */
function deliver(peer, message) {
  node
    .rpc(peer, { type: "gossip", message }, 500)
    .catch(() => deliver(peer, message));
}

/** @type {(message: number, source: string) => void} */
function spread(message, source) {
  if (seen.has(message)) return;
  seen.add(message);
  for (const peer of node.neighbors) {
    if (peer !== source) deliver(peer, message);
  }
}

node.on("broadcast", (request) => {
  spread(request.body.message, request.src);
  node.reply(request, { type: "broadcast_ok" });
});

node.on("gossip", (request) => {
  spread(request.body.message, request.src);
  node.reply(request, { type: "gossip_ok" });
});

node.on("read", (request) => {
  const messages = [...seen];
  node.reply(request, { type: "read_ok", messages });
});

node.show(() => ({ seen }));
