const node = require("faultline/node");

const seen = new Set();

node.on("broadcast", (request) => {
  // Only this node learns the value.
  seen.add(request.body.message);
  node.reply(request, { type: "broadcast_ok" });
});

node.on("read", (request) => {
  const messages = [...seen];
  node.reply(request, { type: "read_ok", messages });
});

node.show(() => ({ seen }));
