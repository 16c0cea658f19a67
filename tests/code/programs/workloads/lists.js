// Transactions on lists, on one node, at several levels of isolation.
const node = require("faultline/node");
const variant = require("./variant");

const store = {};
const history = [];
const pause = () => node.sleep(Math.random() * 20);

function apply(state, [f, key, value]) {
  if (f === "append") state[key] = [...(state[key] ?? []), value];
  return [f, key, f === "r" ? (state[key] ?? null) : value];
}

const run = (state, txn) => txn.map((op) => apply(state, op));
const appends = (txn) => txn.filter(([f]) => f === "append");

async function onSnapshot(txn, commit) {
  const snapshot = { ...store };
  const draft = { ...store };
  const result = run(draft, txn);
  await pause();
  commit(snapshot, draft);
  return result;
}

const variants = {
  "": (txn) => run(store, txn),
  async interleaved(txn) {
    const result = [];
    for (const op of txn) result.push(apply(store, op)) && (await pause());
    return result;
  },
  "stale reads"(txn) {
    history.push({ ...store });
    return run(appends(txn).length === 0 ? (history.at(-10) ?? {}) : store, txn);
  },
  "stale first read"(txn) {
    history.push({ ...store });
    if (appends(txn).length > 0) return run(store, txn);
    return txn.map((op) => apply(op[1] === txn[0][1] ? (history.at(-10) ?? {}) : store, op));
  },
  "first committer wins": (txn) =>
    onSnapshot(txn, (snapshot) => {
      if (appends(txn).some(([, key]) => store[key] !== snapshot[key])) throw new node.Error(30, "conflict");
      run(store, txn);
    }),
  "last committer wins": (txn) => onSnapshot(txn, (_, draft) => appends(txn).forEach(([, key]) => (store[key] = draft[key]))),
  "no rollback"(txn) {
    const result = run(store, txn);
    if (Math.random() < 0.1) throw new node.Error(30, "conflict");
    return result;
  },
  "applies twice"(txn) {
    const result = run(store, txn);
    run(store, txn);
    return result;
  },
  "keeps nothing": (txn) => txn,
};

node.on("txn", async (request) => node.reply(request, { type: "txn_ok", txn: await variants[variant](request.body.txn) }));
