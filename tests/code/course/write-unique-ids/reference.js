const node = require("faultline/node");

const incarnation = (node.disk.get("incarnation") ?? 0) + 1;
const saved = node.disk.set("incarnation", incarnation);
let count = 0;

node.on("generate", async (request) => {
  await saved;
  count += 1;
  const id = `${node.id}-${incarnation}-${count}`;
  node.reply(request, { type: "generate_ok", id });
});

node.show(() => ({ count, incarnation }));
