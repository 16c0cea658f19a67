const node = require("faultline/node");

let count = node.disk.get("count") ?? 0;

node.on("generate", async (request) => {
  const id = [node.id, ++count];
  await node.disk.set("count", count);
  node.reply(request, { type: "generate_ok", id });
});
