const node = require("faultline/node");

// Correct for one node, but each node has its own copy.
const logs = new Map(); // key -> [[offset, msg], ...]
const committed = new Map(); // key -> offset

node.on("send", (request) => {
  const { key, msg } = request.body;
  const log = logs.get(key) ?? [];
  const offset = log.length;
  logs.set(key, [...log, [offset, msg]]);
  node.reply(request, { type: "send_ok", offset });
});

node.on("poll", (request) => {
  const { offsets } = request.body;
  const msgs = Object.create(null);
  for (const key in offsets) {
    msgs[key] = (logs.get(key) ?? []).slice(offsets[key]);
  }
  node.reply(request, { type: "poll_ok", msgs });
});

node.on("commit_offsets", (request) => {
  const { offsets } = request.body;
  for (const key in offsets) {
    const old = committed.get(key) ?? 0;
    committed.set(key, Math.max(old, offsets[key]));
  }
  node.reply(request, { type: "commit_offsets_ok" });
});

node.on("list_committed_offsets", (request) => {
  const offsets = Object.create(null);
  for (const key of request.body.keys) {
    if (committed.has(key)) offsets[key] = committed.get(key);
  }
  const type = "list_committed_offsets_ok";
  node.reply(request, { type, offsets });
});

node.show(() =>
  Object.fromEntries(
    [...logs].map(([key, log]) => [`log ${key}`, new Map(log)]),
  ),
);
