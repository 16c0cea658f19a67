// Transactions on one node, at several levels of isolation.
const node = require("faultline/node");
const variant = require("./variant");

const store = {};
const history = [];
const pause = () => node.sleep(Math.random() * 20);
const writesOf = (txn) => Object.fromEntries(txn.filter(([f]) => f === "w").map(([, key, value]) => [key, value]));
const apply = (state, [f, key, value]) => [f, key, f === "r" ? (state[key] ?? null) : (state[key] = value)];
const run = (state, txn) => txn.map((op) => apply(state, op));

async function onSnapshot(txn, mustAbort) {
  const snapshot = { ...store };
  await pause();
  if (mustAbort && Object.keys(writesOf(txn)).some((key) => store[key] !== snapshot[key])) throw new node.Error(30, "conflict");
  Object.assign(store, writesOf(txn));
  return run(snapshot, txn);
}

const announced = new Set();
/** Reads the final writes of concurrent transactions, for the keys that `isDirty` accepts. */
async function readConcurrent(txn, isDirty) {
  const own = writesOf(txn);
  announced.add(own);
  await node.sleep(10);
  const others = [...announced].filter((writes) => writes !== own).flatMap(Object.entries);
  await node.sleep(10);
  announced.delete(own);
  return run(Object.fromEntries(others.filter(([key]) => isDirty(key in own))), txn);
}

const variants = {
  "": (txn) => run(store, txn),
  uncertain(txn) {
    if (Math.random() < 0.7) return run(store, txn);
    if (Math.random() < 0.5) setTimeout(() => run(store, txn), Math.random() * 50);
    throw new node.Error(13, "crash");
  },
  "stale reads"(txn) {
    history.push({ ...store });
    return run(txn.every(([f]) => f === "r") ? (history.at(-10) ?? {}) : store, txn);
  },
  "first committer wins": (txn) => onSnapshot(txn, true),
  "last committer wins": (txn) => onSnapshot(txn, false),
  "reads concurrent": (txn) => readConcurrent(txn, (isWritten) => !isWritten),
  "overwrites concurrent": (txn) => readConcurrent(txn, (isWritten) => isWritten),
  "keeps first write"(txn) {
    const result = run({ ...store }, txn);
    Object.assign(store, writesOf(txn.toReversed()));
    return result;
  },
  "no rollback"(txn) {
    const result = run(store, txn);
    if (Math.random() < 0.1) throw new node.Error(30, "conflict");
    return result;
  },
  "buffers writes"(txn) {
    const result = txn.map((op) => apply({ ...store }, op));
    Object.assign(store, writesOf(txn));
    return result;
  },
  zero: (txn) => run(store, txn).map(([f, key, value]) => [f, key, value ?? 0]),
};

node.on("txn", async (request) => node.reply(request, { type: "txn_ok", txn: await variants[variant](request.body.txn) }));
