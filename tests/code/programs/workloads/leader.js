// The nodes lead in turn. A node moves to the next term when the leader is silent.
const node = require("faultline/node");
const variant = require("./variant");

let term = 0;
let heardAt = Date.now();
const start = Date.now();
const leader = () => node.ids[term % node.ids.length];

node.on("heartbeat", ({ body }) => {
  if (body.term >= term) [term, heardAt] = [body.term, Date.now()];
});
setInterval(() => {
  if (leader() === node.id) node.peers.forEach((peer) => node.send(peer, { type: "heartbeat", term }));
  else if (Date.now() - heardAt > 250 && variant !== "no timeout") [term, heardAt] = [term + 1, Date.now()];
}, 100);

const replies = {
  "same term": () => ({ term: 1 }),
  "counts down": () => ({ term: start - Date.now() }),
  "no leader": () => ({ leader: null }),
  stranger: () => ({ leader: "n9" }),
  itself: () => ({ term: node.ids.indexOf(node.id), leader: node.id }),
};
node.on("leader", (request) => node.reply(request, { type: "leader_ok", term, leader: leader(), ...replies[variant]?.() }));
