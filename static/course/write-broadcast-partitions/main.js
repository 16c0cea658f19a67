const node = require("faultline/node");

const seen = new Set();

/** @param {number} message */
function spread(message) {
  if (seen.has(message)) return;
  seen.add(message);
  for (const peer of node.neighbors) {
    node.send(peer, { type: "gossip", message });
  }
}

node.on("broadcast", (request) => {
  spread(request.body.message);
  node.reply(request, { type: "broadcast_ok" });
});

node.on("gossip", ({ body }) => spread(body.message));

node.on("read", (request) => {
  const messages = [...seen];
  node.reply(request, { type: "read_ok", messages });
});

node.show(() => ({ seen }));
