// Raft as a tick-driven state machine with one-way messages and a write-ahead log.
// A transition changes the state `s` and lists its effects in `out`. The driver performs the I/O.
const node = require("faultline/node");

const TICK_MS = 10;
const HEARTBEAT_TICKS = 8;
const FORWARD_TICKS = 50;
const BATCH = 6;

const electionTicks = () => 40 + Math.floor(Math.random() * 51);
const termAt = (s, index) => (index >= 1 && index <= s.log.length ? s.log[index - 1].term : 0);
const quorum = (s) => Math.floor((s.peers.length + 1) / 2) + 1;
const unavailable = (text) => ({ type: "error", code: 11, text });

function recover(id, peers, records) {
  const s = {
    id, peers, term: 0, vote: null, log: [], role: "follower", leader: null, commit: 0, applied: 0,
    kv: {}, votes: {}, next: {}, match: {}, open: {}, now: 0, deadline: electionTicks(),
  };
  for (const record of records) {
    s.term = record.term;
    s.vote = record.vote;
    s.log.length = record.keep;
    s.log.push(...record.entries);
  }
  return s;
}

function writeLog(s, out, keep, entries) {
  s.log.length = keep;
  s.log.push(...entries);
  out.keep = Math.min(out.keep, keep);
  out.dirty = true;
}

function setTerm(s, out, term, vote) {
  s.term = term;
  s.vote = vote;
  out.dirty = true;
}

function send(s, out, dest, body) {
  out.messages.push([dest, { ...body, term: s.term }]);
}

function sendAppend(s, out, peer) {
  const prev = s.next[peer] - 1;
  const entries = s.log.slice(prev, prev + BATCH);
  send(s, out, peer, { type: "append", prev, prevTerm: termAt(s, prev), entries, commit: s.commit });
}

function propose(s, out, command) {
  writeLog(s, out, s.log.length, [{ term: s.term, command }]);
  for (const peer of s.peers) sendAppend(s, out, peer);
}

function execute(kv, op) {
  const key = JSON.stringify(op.key);
  if (op.type !== "write" && !(key in kv)) return { type: "error", code: 20, text: "key not found" };
  if (op.type === "read") return { type: "read_ok", value: kv[key] };
  if (op.type === "cas" && kv[key] !== op.from) return { type: "error", code: 22, text: "cas failed" };
  kv[key] = op.type === "cas" ? op.to : op.value;
  return { type: op.type + "_ok" };
}

function finish(s, out, id, result) {
  const request = s.open[id];
  if (!request) return;
  delete s.open[id];
  out.messages.push([request.client, { ...result, in_reply_to: request.msgId }]);
}

function route(s, out, command, result) {
  if (command.origin === s.id) finish(s, out, command.id, result);
  else send(s, out, command.origin, { type: "result", id: command.id, result });
}

function applyCommitted(s, out) {
  while (s.applied < s.commit && s.applied < s.log.length) {
    const entry = s.log[s.applied];
    const index = ++s.applied;
    const term = s.term;
    console.error("report " + JSON.stringify({ type: "apply", term, index, entry }));
    if (entry.command.type === "noop") continue;
    const result = execute(s.kv, entry.command);
    if (entry.command.origin === s.id || (s.role === "leader" && entry.term === term)) route(s, out, entry.command, result);
  }
}

const transitions = {
  tick(s, out) {
    s.now++;
    for (const [id, request] of Object.entries(s.open)) {
      if (request.forwarded && s.now - request.since >= FORWARD_TICKS) delete s.open[id];
    }
    if (s.now < s.deadline) return;
    if (s.role === "leader") {
      s.deadline = s.now + HEARTBEAT_TICKS;
      for (const peer of s.peers) sendAppend(s, out, peer);
      return;
    }
    setTerm(s, out, s.term + 1, s.id);
    s.role = "candidate";
    s.leader = null;
    s.votes = { [s.id]: true };
    s.deadline = s.now + electionTicks();
    for (const peer of s.peers) send(s, out, peer, { type: "vote", length: s.log.length, lastTerm: termAt(s, s.log.length) });
  },

  vote(s, out, m, src) {
    const order = m.lastTerm - termAt(s, s.log.length) || m.length - s.log.length;
    const granted = m.term === s.term && (s.vote === null || s.vote === src) && order >= 0;
    if (granted) {
      setTerm(s, out, s.term, src);
      s.deadline = s.now + electionTicks();
    }
    send(s, out, src, { type: "voted", granted });
  },

  voted(s, out, m, src) {
    if (s.role !== "candidate" || m.term !== s.term || !m.granted) return;
    s.votes[src] = true;
    if (Object.keys(s.votes).length < quorum(s)) return;
    s.role = "leader";
    s.leader = s.id;
    s.deadline = s.now + HEARTBEAT_TICKS;
    for (const peer of s.peers) {
      s.next[peer] = s.log.length + 1;
      s.match[peer] = 0;
    }
    console.error("report " + JSON.stringify({ type: "leader", term: s.term }));
    propose(s, out, { type: "noop" });
  },

  append(s, out, m, src) {
    const reject = (conflictTerm, conflictIndex) => send(s, out, src, { type: "rejected", conflictTerm, conflictIndex });
    if (m.term < s.term) return reject(null, m.prev + 1);
    s.role = "follower";
    s.leader = src;
    s.deadline = s.now + electionTicks();
    if (m.prev > s.log.length) return reject(null, s.log.length + 1);
    const found = termAt(s, m.prev);
    if (found !== m.prevTerm) return reject(found, s.log.findIndex((entry) => entry.term === found) + 1);
    let same = 0;
    while (same < m.entries.length && termAt(s, m.prev + same + 1) === m.entries[same].term) same++;
    if (same < m.entries.length) writeLog(s, out, m.prev + same, m.entries.slice(same));
    const match = m.prev + m.entries.length;
    s.commit = Math.max(s.commit, Math.min(m.commit, match));
    send(s, out, src, { type: "appended", match });
  },

  appended(s, out, m, src) {
    if (s.role !== "leader" || m.term !== s.term || m.match <= s.match[src]) return;
    s.match[src] = m.match;
    s.next[src] = m.match + 1;
    // An entry that a follower acknowledges was durable on the leader before it was sent.
    const stored = [s.log.length, ...Object.values(s.match)].sort((x, y) => y - x)[quorum(s) - 1];
    if (stored > s.commit && termAt(s, stored) === s.term) s.commit = stored;
    if (s.next[src] <= s.log.length) sendAppend(s, out, src);
  },

  rejected(s, out, m, src) {
    if (s.role !== "leader" || m.term !== s.term) return;
    const last = s.log.map((entry) => entry.term).lastIndexOf(m.conflictTerm) + 1;
    const next = Math.max(s.match[src] + 1, last > 0 ? last + 1 : m.conflictIndex);
    if (next >= s.next[src]) return;
    s.next[src] = next;
    sendAppend(s, out, src);
  },

  client(s, out, m, src) {
    const { msg_id: msgId, ...op } = m.request;
    const command = { ...op, id: `${src}/${msgId}`, origin: s.id };
    const forwarded = s.role !== "leader" && s.leader !== null;
    s.open[command.id] = { client: src, msgId, since: s.now, forwarded };
    if (forwarded) send(s, out, s.leader, { type: "submit", command });
    else transitions.submit(s, out, { command });
  },

  submit(s, out, { command }) {
    if (s.role !== "leader") return route(s, out, command, unavailable("no leader"));
    propose(s, out, command);
  },

  result(s, out, m) {
    finish(s, out, m.id, m.result);
  },
};

function step(s, m, src) {
  const out = { messages: [], dirty: false, keep: s.log.length };
  if (m.term > s.term) {
    if (s.role === "leader") s.deadline = s.now + electionTicks();
    setTerm(s, out, m.term, null);
    s.role = "follower";
    s.leader = null;
  }
  transitions[m.type](s, out, m, src);
  applyCommitted(s, out);
  return out;
}

let state = null;
let recordCount = 0;
let synced = Promise.resolve();

// Each step writes at most one record, so a crash cannot split a step.
function drive(m, src) {
  if (state === null) return;
  const out = step(state, m, src);
  if (out.dirty) {
    const record = { term: state.term, vote: state.vote, keep: out.keep, entries: state.log.slice(out.keep) };
    synced = node.disk.set(String(recordCount++).padStart(8, "0"), record);
  }
  for (const [dest, body] of out.messages) {
    synced.then(() => node.send(dest, body));
  }
}

node.on("init", () => {
  const records = node.disk.keys().map((key) => node.disk.get(key));
  recordCount = records.length;
  state = recover(node.id, node.peers, records);
  setInterval(() => drive({ type: "tick" }), TICK_MS);
});
for (const type of ["vote", "voted", "append", "appended", "rejected", "submit", "result"]) {
  node.on(type, ({ src, body }) => drive(body, src));
}
for (const type of ["read", "write", "cas"]) {
  node.on(type, ({ src, body }) => drive({ type: "client", request: body }, src));
}
