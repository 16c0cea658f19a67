const node = require("faultline/node");

const seen = new Set();

node.on("broadcast", (request) => {
  seen.add(request.body.message);
  node.reply(request, { type: "broadcast_ok" });
});
node.on("read", (request) => node.reply(request, { type: "read_ok", messages: [...seen] }));
node.on("gossip", ({ body }) => body.messages.forEach((message) => seen.add(message)));
setInterval(() => {
  const peer = node.peers[Math.floor(Math.random() * node.peers.length)];
  node.send(peer, { type: "gossip", messages: [...seen] });
}, 125);
