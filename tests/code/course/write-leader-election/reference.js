const node = require("faultline/node");

const HEARTBEAT_MS = 150;
const ELECTION_MS = 500;

let { term, votedFor } = node.disk.get("state") ?? { term: 0, votedFor: null };
let leader = null;
let votes = new Set();
let electionTimer;
/** The latest write. A message that depends on the term or the vote waits for it. */
let saved;

function save() {
  saved = node.disk.set("state", { term, votedFor });
}

async function send(peers, type) {
  const body = { type, term };
  await saved;
  for (const peer of peers) node.send(peer, body);
}

function resetElectionTimer() {
  clearTimeout(electionTimer);
  electionTimer = setTimeout(startElection, ELECTION_MS * (1 + Math.random()));
}

function enterTerm(newTerm, candidate) {
  term = newTerm;
  votedFor = candidate;
  leader = null;
  votes = new Set();
  save();
}

function startElection() {
  resetElectionTimer();
  if (leader === node.id) return;
  enterTerm(term + 1, node.id);
  votes.add(node.id);
  send(node.peers, "request_vote");
}

function sendHeartbeats() {
  if (leader === node.id) send(node.peers, "heartbeat");
}

/** Handles the messages of the current term, after adopting a later one. */
function onPeer(type, handler) {
  node.on(type, ({ src, body }) => {
    if (body.term > term) enterTerm(body.term, null);
    if (body.term === term) handler(src);
  });
}

onPeer("request_vote", (candidate) => {
  if (votedFor !== null) return;
  votedFor = candidate;
  save();
  resetElectionTimer();
  send([candidate], "vote");
});

onPeer("vote", (voter) => {
  votes.add(voter);
  if (leader === null && votes.size > node.ids.length / 2) {
    leader = node.id;
    sendHeartbeats();
  }
});

onPeer("heartbeat", (sender) => {
  leader = sender;
  resetElectionTimer();
});

node.on("leader", async (request) => {
  const body = { type: "leader_ok", term, leader };
  await saved;
  node.reply(request, body);
});

node.on("init", resetElectionTimer);
setInterval(sendHeartbeats, HEARTBEAT_MS);
node.show(() => ({ term, votedFor, leader }));
