// Sends each value 3 times without acknowledgments.
const node = require("faultline/node");
const seen = new Set();
node.on("broadcast", (request) => {
  const { message } = request.body;
  const send = () => node.peers.forEach((peer) => node.send(peer, { type: "copy", message }));
  seen.add(message);
  send();
  setTimeout(send, 3000);
  setTimeout(send, 6000);
  node.reply(request, { type: "broadcast_ok" });
});
node.on("copy", ({ body }) => seen.add(body.message));
node.on("read", (request) => node.reply(request, { type: "read_ok", messages: [...seen] }));
