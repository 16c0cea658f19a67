const node = require("faultline/node");

let term = 0;
/** @type {string | null} */
let leader = null;
let deadline = nextDeadline();

function nextDeadline() {
  return Date.now() + 600 + Math.random() * 600;
}

setInterval(() => {
  if (leader === node.id) {
    for (const peer of node.peers) {
      node.send(peer, { type: "heartbeat", term });
    }
  } else if (Date.now() > deadline) {
    // Takes over without a vote.
    term += 1;
    leader = node.id;
  }
}, 150);

node.on("heartbeat", ({ src, body }) => {
  if (body.term < term) return;
  term = body.term;
  leader = src;
  deadline = nextDeadline();
});

node.on("leader", (request) => {
  node.reply(request, { type: "leader_ok", term, leader });
});

node.show(() => {
  const role = leader === node.id ? "leader" : "follower";
  return { term, role, leader };
});
