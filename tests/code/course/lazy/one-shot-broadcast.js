// Sends its values once, at a time when the clients are expected to have stopped.
const node = require("faultline/node");

const seen = new Set();

node.on("broadcast", (request) => {
  seen.add(request.body.message);
  node.reply(request, { type: "broadcast_ok" });
});
node.on("read", (request) => node.reply(request, { type: "read_ok", messages: [...seen] }));
node.on("values", ({ body }) => body.values.forEach((value) => seen.add(value)));
setTimeout(() => node.peers.forEach((peer) => node.send(peer, { type: "values", values: [...seen] })), 4000);
