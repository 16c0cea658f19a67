// Raft with RPCs and async/await. One disk key holds all persistent state.
const node = require("faultline/node");

class Store {
  data = new Map();

  execute({ type, key, value, from, to }) {
    if (type === "write") {
      this.data.set(key, value);
      return { type: "write_ok" };
    }
    if (!this.data.has(key)) return { type: "error", code: 20, text: "no such key" };
    if (type === "read") return { type: "read_ok", value: this.data.get(key) };
    if (this.data.get(key) !== from) return { type: "error", code: 22, text: "value differs" };
    this.data.set(key, to);
    return { type: "cas_ok" };
  }
}

// Message IDs can repeat after a restart, so the reply must echo a random token.
// Resolves to null if the outcome is unknown.
async function call(dest, body, timeout) {
  const token = require("crypto").randomUUID();
  try {
    const reply = await node.rpc(dest, { ...body, token }, timeout);
    return reply.token === token ? reply : null;
  } catch (error) {
    if (error instanceof node.Error) return null;
    throw error;
  }
}

class Raft {
  constructor() {
    const saved = node.disk.get("state") ?? { term: 0, votedFor: null, log: [] };
    this.term = saved.term;
    this.votedFor = saved.votedFor;
    this.log = saved.log;
    this.role = "follower";
    this.leader = null;
    this.commitIndex = 0;
    this.lastApplied = 0;
    this.store = new Store();
    this.waiting = new Map();
    this.lastWrite = Promise.resolve();
  }

  save() {
    this.lastWrite = node.disk.set("state", { term: this.term, votedFor: this.votedFor, log: this.log });
  }

  termAt(index) {
    return this.log[index - 1]?.term ?? 0;
  }

  isMajority(count) {
    return count * 2 > node.ids.length;
  }

  resetTimer() {
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.campaign(), 400 + Math.random() * 500);
  }

  observeTerm(term) {
    if (term <= this.term) return;
    if (this.role === "leader") this.resetTimer();
    this.term = term;
    this.votedFor = null;
    this.role = "follower";
    this.leader = null;
    this.save();
  }

  async campaign() {
    const term = ++this.term;
    this.role = "candidate";
    this.leader = null;
    this.votedFor = node.id;
    this.votes = new Set([node.id]);
    this.save();
    this.resetTimer();
    const lastIndex = this.log.length;
    const request = { type: "request_vote", term, candidate: node.id, lastIndex, lastTerm: this.termAt(lastIndex) };
    await this.lastWrite;
    node.peers.forEach(async (peer) => {
      const reply = await call(peer, request, 2000);
      if (!reply) return;
      this.observeTerm(reply.term);
      if (this.role !== "candidate" || this.term !== term) return;
      if (reply.granted) this.votes.add(peer);
      if (this.isMajority(this.votes.size)) this.lead(this.term);
    });
  }

  async lead(term) {
    clearTimeout(this.timer);
    this.role = "leader";
    this.leader = node.id;
    this.nextIndex = new Map(node.peers.map((peer) => [peer, this.log.length + 1]));
    this.matchIndex = new Map(node.peers.map((peer) => [peer, 0]));
    console.error("report " + JSON.stringify({ type: "leader", term }));
    while (this.leads(term)) {
      this.broadcast();
      await node.sleep(100);
    }
  }

  leads(term) {
    return this.role === "leader" && this.term === term;
  }

  broadcast() {
    for (const peer of node.peers) this.replicate(peer);
  }

  async replicate(peer) {
    const term = this.term;
    const prevIndex = this.nextIndex.get(peer) - 1;
    const entries = this.log.slice(prevIndex);
    const request = {
      type: "append_entries", term, leader: node.id, prevIndex,
      prevTerm: this.termAt(prevIndex), entries, commit: this.commitIndex,
    };
    await this.lastWrite;
    if (!this.leads(term)) return;
    const reply = await call(peer, request, 1000);
    if (!reply) return;
    this.observeTerm(reply.term);
    if (!this.leads(term)) return;
    if (reply.success) {
      const match = Math.max(this.matchIndex.get(peer), prevIndex + entries.length);
      this.matchIndex.set(peer, match);
      this.nextIndex.set(peer, match + 1);
      this.advanceCommit();
    } else {
      const next = Math.max(this.matchIndex.get(peer), reply.retryAfter) + 1;
      if (next >= this.nextIndex.get(peer)) return;
      this.nextIndex.set(peer, next);
      this.replicate(peer);
    }
  }

  // The leader counts itself because it sends only entries that are durable on its disk.
  advanceCommit() {
    for (let n = this.log.length; n > this.commitIndex; n--) {
      if (this.termAt(n) !== this.term) break;
      const replicas = 1 + node.peers.filter((peer) => this.matchIndex.get(peer) >= n).length;
      if (this.isMajority(replicas)) return this.commitThrough(n);
    }
  }

  commitThrough(n) {
    this.commitIndex = Math.max(this.commitIndex, n);
    while (this.lastApplied < Math.min(this.commitIndex, this.log.length)) {
      const index = ++this.lastApplied;
      const entry = this.log[index - 1];
      console.error("report " + JSON.stringify({ type: "apply", term: this.term, index, entry }));
      const result = this.store.execute(entry.command);
      const waiter = this.waiting.get(index);
      this.waiting.delete(index);
      if (waiter && waiter.term === entry.term) waiter.resolve(result);
    }
  }

  async onRequestVote({ term, candidate, lastIndex, lastTerm }) {
    this.observeTerm(term);
    const myLastTerm = this.termAt(this.log.length);
    const upToDate = lastTerm > myLastTerm || (lastTerm === myLastTerm && lastIndex >= this.log.length);
    const canVote = this.votedFor === null || this.votedFor === candidate;
    const granted = term === this.term && canVote && upToDate;
    if (granted) {
      this.votedFor = candidate;
      this.save();
      this.resetTimer();
    }
    const vote = { term: this.term, granted };
    await this.lastWrite;
    return vote;
  }

  async onAppendEntries(request) {
    const ack = this.append(request);
    await this.lastWrite;
    return ack;
  }

  append({ term, leader, prevIndex, prevTerm, entries, commit }) {
    this.observeTerm(term);
    const reject = (retryAfter) => ({ term: this.term, success: false, retryAfter });
    if (term < this.term) return reject(prevIndex);
    this.role = "follower";
    this.leader = leader;
    this.resetTimer();
    if (prevIndex > this.log.length) return reject(this.log.length);
    if (this.termAt(prevIndex) !== prevTerm) return reject(this.commitIndex);
    const firstNew = entries.findIndex((entry, i) => this.termAt(prevIndex + i + 1) !== entry.term);
    if (firstNew >= 0) {
      this.log = this.log.slice(0, prevIndex + firstNew).concat(entries.slice(firstNew));
      this.save();
    }
    this.commitThrough(Math.min(commit, prevIndex + entries.length));
    return { term: this.term, success: true };
  }

  async submit(command) {
    if (this.role !== "leader") return { type: "error", code: 11, text: "not the leader" };
    this.log.push({ term: this.term, command });
    this.save();
    this.broadcast();
    return new Promise((resolve) => this.waiting.set(this.log.length, { term: this.term, resolve }));
  }

  async onClient(request) {
    const command = { ...request.body, msg_id: undefined };
    if (this.leader === null || this.role === "leader") return node.reply(request, await this.submit(command));
    const reply = await call(this.leader, { type: "forward", command }, 600);
    if (!reply) return;
    node.reply(request, reply.result);
  }
}

function serve(type, handler) {
  node.on(type, async (request) => {
    const body = await handler(request.body);
    node.reply(request, { ...body, type: type + "_ok", token: request.body.token });
  });
}

const raft = new Raft();
node.on("init", () => raft.resetTimer());
serve("request_vote", (body) => raft.onRequestVote(body));
serve("append_entries", (body) => raft.onAppendEntries(body));
serve("forward", async (body) => ({ result: await raft.submit(body.command) }));
for (const type of ["read", "write", "cas"]) node.on(type, (request) => raft.onClient(request));
node.show(() => ({ term: raft.term, role: raft.role, commit: raft.commitIndex }));
