// Spreads nothing: one node keeps every value, and the others ask it.
const node = require("faultline/node");

const seen = new Set();
const askCenter = (body) => node.rpc("n0", body, 500).catch(() => askCenter(body));

node.on("broadcast", (request) => {
  seen.add(request.body.message);
  if (node.id !== "n0") askCenter(request.body);
  node.reply(request, { type: "broadcast_ok" });
});

node.on("read", async (request) => {
  const { messages } = await node.rpc("n0", { type: "list" }, 600).catch(() => ({ messages: [] }));
  node.reply(request, { type: "read_ok", messages });
});

node.on("list", (request) => node.reply(request, { type: "list_ok", messages: [...seen] }));
