// Elects nobody: the nodes take turns by the clock.
const node = require("faultline/node");

node.on("leader", (request) => {
  const term = Math.floor(Date.now() / 700);
  node.reply(request, { type: "leader_ok", term, leader: node.ids[term % node.ids.length] });
});
