const node = require("faultline/node");

const subtotals = {};

node.on("add", (request) => {
  subtotals[node.id] = (subtotals[node.id] ?? 0) + request.body.delta;
  node.reply(request, { type: "add_ok" });
});
node.on("read", (request) => {
  node.reply(request, { type: "read_ok", value: Object.values(subtotals).reduce((a, b) => a + b, 0) });
});
node.on("merge", ({ body }) => {
  for (const [id, value] of Object.entries(body.subtotals)) subtotals[id] = Math.max(subtotals[id] ?? 0, value);
});
setInterval(() => node.peers.forEach((peer) => node.send(peer, { type: "merge", subtotals })), 1000);
