const node = require("faultline/node");

const KEY_MISSING = 20;
const CAS_FAILED = 22;

async function read(key, initial) {
  try {
    return (await node.rpc("lin-kv", { type: "read", key })).value;
  } catch (error) {
    if (error.code === KEY_MISSING) return initial;
    throw error;
  }
}

/** Replaces a value atomically, and returns the previous one. */
async function update(key, initial, change) {
  const from = await read(key, initial);
  try {
    await node.rpc("lin-kv", { type: "cas", key, from, to: change(from), create_if_not_exists: true });
    return from;
  } catch (error) {
    if (error.code !== CAS_FAILED) throw error;
    return update(key, initial, change);
  }
}

/** Builds an object from keys and their values, which are computed concurrently. */
async function byKey(keys, valueOf) {
  return Object.fromEntries(await Promise.all(keys.map(async (key) => [key, await valueOf(key)])));
}

node.on("send", async (request) => {
  const { key, msg } = request.body;
  const previous = await update(`log/${key}`, [], (log) => [...log, msg]);
  node.reply(request, { type: "send_ok", offset: previous.length });
});

node.on("poll", async (request) => {
  const { offsets } = request.body;
  const msgs = await byKey(Object.keys(offsets), async (key) => {
    const log = await read(`log/${key}`, []);
    return [...log.entries()].slice(offsets[key]);
  });
  node.reply(request, { type: "poll_ok", msgs });
});

node.on("commit_offsets", async (request) => {
  const { offsets } = request.body;
  await byKey(Object.keys(offsets), (key) => update(`committed/${key}`, 0, (old) => Math.max(old, offsets[key])));
  node.reply(request, { type: "commit_offsets_ok" });
});

node.on("list_committed_offsets", async (request) => {
  const offsets = await byKey(request.body.keys, (key) => read(`committed/${key}`));
  node.reply(request, { type: "list_committed_offsets_ok", offsets });
});
