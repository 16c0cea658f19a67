const node = require("faultline/node");

// Section numbers refer to Ongaro and Ousterhout, In Search of an Understandable Consensus Algorithm (2014).
const HEARTBEAT_MS = 150;
const ELECTION_MS = 400;

let { term, votedFor } = node.disk.get("vote") ?? { term: 0, votedFor: null };
/** Entries count from 1. Each has its own key on the disk, and the first missing key ends the log. */
const log = [{ term: 0 }];
while (node.disk.get(`log/${log.length}`)) log.push(node.disk.get(`log/${log.length}`));
/** The latest write, for which every message to a peer waits. Writes complete in order. */
let saved;

let role = "follower";
let leader = null;
let votes = new Set();
let electionTimer;
let commitIndex = 0;
const nextIndex = new Map();
const matchIndex = new Map();
const store = new Map();
/** The request to answer when an entry is applied, by entry. */
const waiting = new WeakMap();

const lastIndex = () => log.length - 1;
const isMajority = (count) => count > node.ids.length / 2;

function saveVote() {
  saved = node.disk.set("vote", { term, votedFor });
}

function append(entry) {
  log.push(entry);
  saved = node.disk.set(`log/${lastIndex()}`, entry);
}

/** Deletes from the end, so that a crash leaves no gap. */
function truncate(length) {
  while (log.length > length) {
    saved = node.disk.delete(`log/${lastIndex()}`);
    log.pop();
  }
}

async function send(peer, fields) {
  const body = { ...fields, term };
  await saved;
  node.send(peer, body);
}

/** Handles the messages of the current term, after adopting a later one (§5.1). */
function onPeer(type, handler) {
  node.on(type, ({ src, body }) => {
    if (body.term > term) enterTerm(body.term, "follower");
    if (body.term === term) handler(src, body);
  });
}

// Leader election (§5.2)

function enterTerm(newTerm, newRole) {
  term = newTerm;
  role = newRole;
  votedFor = role === "candidate" ? node.id : null;
  leader = null;
  saveVote();
}

function resetElectionTimer() {
  clearTimeout(electionTimer);
  electionTimer = setTimeout(startElection, ELECTION_MS * (1 + Math.random()));
}

function startElection() {
  resetElectionTimer();
  if (role === "leader") return;
  enterTerm(term + 1, "candidate");
  votes = new Set([node.id]);
  for (const peer of node.peers) send(peer, { type: "request_vote", lastLogIndex: lastIndex(), lastLogTerm: log.at(-1).term });
}

onPeer("request_vote", (candidate, { lastLogIndex, lastLogTerm }) => {
  // §5.4.1
  const isUpToDate = (lastLogTerm - log.at(-1).term || lastLogIndex - lastIndex()) >= 0;
  if (votedFor !== null || !isUpToDate) return;
  votedFor = candidate;
  saveVote();
  resetElectionTimer();
  send(candidate, { type: "vote" });
});

onPeer("vote", (voter) => {
  if (role !== "candidate" || !isMajority(votes.add(voter).size)) return;
  role = "leader";
  leader = node.id;
  node.report({ type: "leader", term, lastTerm: log.at(-1).term });
  for (const peer of node.peers) {
    nextIndex.set(peer, log.length);
    matchIndex.set(peer, 0);
  }
  replicate();
});

// Log replication (§5.3)

function sendEntries(peer) {
  const prevIndex = nextIndex.get(peer) - 1;
  const entries = log.slice(prevIndex + 1);
  nextIndex.set(peer, log.length);
  send(peer, { type: "append_entries", prevIndex, prevTerm: log[prevIndex].term, entries, leaderCommit: commitIndex });
}

function replicate() {
  if (role === "leader") node.peers.forEach(sendEntries);
}

onPeer("append_entries", (sender, { prevIndex, prevTerm, entries, leaderCommit }) => {
  role = "follower";
  leader = sender;
  resetElectionTimer();
  if (log[prevIndex]?.term !== prevTerm) {
    send(sender, { type: "append_rejected", retryFrom: (prevIndex > lastIndex() ? lastIndex() : commitIndex) + 1 });
    return;
  }
  let index = prevIndex;
  for (const entry of entries) {
    index += 1;
    if (log[index]?.term === entry.term) continue;
    truncate(index);
    append(entry);
  }
  commit(Math.min(leaderCommit, index));
  send(sender, { type: "append_accepted", index });
});

onPeer("append_rejected", (peer, { retryFrom }) => {
  if (role !== "leader") return;
  nextIndex.set(peer, Math.min(retryFrom, log.length));
  sendEntries(peer);
});

onPeer("append_accepted", (peer, { index }) => {
  if (role !== "leader") return;
  matchIndex.set(peer, Math.max(matchIndex.get(peer), index));
  const replicas = 1 + node.peers.filter((other) => matchIndex.get(other) >= index).length;
  // §5.4.2
  if (isMajority(replicas) && log[index].term === term) commit(index);
});

// The state machine and its clients

function commit(index) {
  while (commitIndex < index) {
    const entry = log[++commitIndex];
    node.report({ type: "apply", term, index: commitIndex, entry });
    const result = apply(entry.command);
    if (waiting.has(entry)) node.reply(waiting.get(entry), result);
  }
}

function apply({ type, key, value, from, to }) {
  if (type !== "write" && !store.has(key)) return { type: "error", code: 20, text: "no such key" };
  if (type === "read") return { type: "read_ok", value: store.get(key) };
  if (type === "cas" && store.get(key) !== from) return { type: "error", code: 22, text: "value differs" };
  store.set(key, type === "cas" ? to : value);
  return { type: `${type}_ok` };
}

async function serve(request) {
  if (leader === null) throw new node.Error(11, "no leader");
  if (role !== "leader") return node.reply(request, await node.rpc(leader, request.body));
  const entry = { term, command: request.body };
  append(entry);
  waiting.set(entry, request);
  replicate();
}

for (const type of ["read", "write", "cas"]) node.on(type, serve);
node.on("init", resetElectionTimer);
setInterval(replicate, HEARTBEAT_MS);
node.show(() => ({ term, role, commitIndex }));
