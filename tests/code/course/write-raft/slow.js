const node = require("faultline/node");

// Raft with the slow choices that its paper allows. A leader backs off one entry at a time, and has no entry of its own.
const ELECTION_MS = [300, 600];
const HEARTBEAT_MS = 150;
const BATCH = 4;
/** Whether a leader acts on a reply at once, or only with its next heartbeat. */
const IS_EAGER = true;

const state = node.disk.get("state") ?? { term: 0, vote: null, log: [{ term: 0 }] };
const { log } = state;
let written = Promise.resolve();
let leader = null;
let votes = null;
let applied = 0;
let timer;
const next = {};
const match = {};
const store = new Map();
const requests = new WeakMap();

const last = () => log.length - 1;
const save = () => (written = node.disk.set("state", state));

async function send(peer, fields) {
  const body = { ...fields, term: state.term };
  await written;
  node.send(peer, body);
}

function handle(type, handler) {
  node.on(type, ({ src, body }) => {
    if (body.term > state.term) enterTerm(body.term, null);
    handler(src, body, body.term === state.term);
  });
}

function enterTerm(term, vote) {
  Object.assign(state, { term, vote });
  leader = null;
  votes = null;
  save();
}

function restartTimer() {
  const [min, max] = ELECTION_MS;
  clearTimeout(timer);
  timer = setTimeout(campaign, min + (max - min) * Math.random());
}

function campaign() {
  restartTimer();
  if (leader === node.id) return;
  enterTerm(state.term + 1, node.id);
  votes = new Set([node.id]);
  for (const peer of node.peers) send(peer, { type: "ask", last: last(), lastTerm: log.at(-1).term });
}

handle("ask", (peer, body, isCurrent) => {
  const isComplete = (body.lastTerm - log.at(-1).term || body.last - last()) >= 0;
  const granted = isCurrent && isComplete && (state.vote ?? peer) === peer;
  if (granted) {
    state.vote = peer;
    save();
    restartTimer();
  }
  send(peer, { type: "answer", granted });
});

handle("answer", (peer, { granted }, isCurrent) => {
  if (!isCurrent || !granted || !votes || votes.add(peer).size < 2) return;
  leader = node.id;
  votes = null;
  node.report({ type: "leader", term: state.term, lastTerm: log.at(-1).term });
  for (const other of node.peers) {
    next[other] = log.length;
    match[other] = 0;
    sendEntries(other);
  }
});

function sendEntries(peer) {
  const previous = next[peer] - 1;
  const entries = log.slice(previous + 1, previous + 1 + BATCH);
  send(peer, { type: "entries", previous, previousTerm: log[previous].term, entries, commit: applied });
}

handle("entries", (peer, { term, previous, previousTerm, entries, commit }, isCurrent) => {
  const reply = { type: "result", asked: term, previous };
  if (!isCurrent) return send(peer, reply);
  leader = peer;
  votes = null;
  restartTimer();
  if (log[previous]?.term !== previousTerm) return send(peer, reply);
  const known = entries.findIndex((entry, offset) => log[previous + 1 + offset]?.term !== entry.term);
  if (known >= 0) {
    log.length = previous + 1 + known;
    log.push(...entries.slice(known));
    save();
  }
  applyUpTo(Math.min(commit, previous + entries.length));
  send(peer, { ...reply, stored: previous + entries.length });
});

handle("result", (peer, { asked, previous, stored }) => {
  if (leader !== node.id || asked !== state.term) return;
  const before = next[peer];
  if (stored !== undefined) {
    match[peer] = Math.max(match[peer], stored);
    next[peer] = Math.max(next[peer], stored + 1);
  } else if (previous === next[peer] - 1) {
    next[peer] -= 1;
  }
  const copied = Math.min(last(), Math.max(...Object.values(match)));
  if (log[copied].term === state.term) applyUpTo(copied);
  if (IS_EAGER && next[peer] !== before && next[peer] <= last()) sendEntries(peer);
});

function applyUpTo(index) {
  while (applied < index) {
    const entry = log[++applied];
    node.report({ type: "apply", term: state.term, index: applied, entry });
    const result = execute(entry.command);
    if (requests.has(entry)) node.reply(requests.get(entry), result);
  }
}

function execute({ type, key, value, from, to }) {
  if (type !== "write" && !store.has(key)) return { type: "error", code: 20 };
  if (type === "read") return { type: "read_ok", value: store.get(key) };
  if (type === "cas" && store.get(key) !== from) return { type: "error", code: 22 };
  store.set(key, value ?? to);
  return { type: `${type}_ok` };
}

async function serve(request) {
  if (leader === null) throw new node.Error(11, "no leader");
  if (leader !== node.id) return node.reply(request, await node.rpc(leader, request.body));
  log.push({ term: state.term, command: request.body });
  requests.set(log.at(-1), request);
  save();
}

for (const type of ["read", "write", "cas"]) node.on(type, serve);
node.on("init", restartTimer);
setInterval(() => leader === node.id && node.peers.forEach(sendEntries), HEARTBEAT_MS);
