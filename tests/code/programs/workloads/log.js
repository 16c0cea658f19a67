// Logs with sparse offsets, on one node.
const node = require("faultline/node");
const variant = require("./variant");

const logs = {};
const committed = {};
const start = Date.now();

node.on("send", (request) => {
  const { key, msg } = request.body;
  const log = (logs[key] ??= []);
  const offset = variant === "descending" ? 1000 - log.length : 2 * log.length;
  log.push([offset, msg]);
  if (variant === "appends twice" && msg === 9) log.push([offset + 2, msg]);
  if (variant === "fails but appends" && msg === 9) throw new node.Error(11, "busy");
  if (variant === "crashes but appends" && msg === 9) throw new node.Error(13, "crash");
  node.reply(request, { type: "send_ok", offset });
});

function poll(key, from) {
  let log = logs[variant === "wrong log" ? 0 : key] ?? [];
  if (variant === "descending" || (variant === "expires" && Date.now() - start > 2500)) return [];
  if (variant === "ignores offset") return log;
  if (variant === "hides last") log = log.slice(0, -1);
  if (variant === "skips") log = log.filter(([offset]) => offset !== 4);
  return log.filter(([offset]) => offset >= from).slice(0, 3);
}

node.on("poll", (request) => {
  const msgs = Object.entries(request.body.offsets).map(([key, from]) => [key, poll(key, from)]);
  node.reply(request, { type: "poll_ok", msgs: Object.fromEntries(msgs) });
});
node.on("commit_offsets", (request) => {
  Object.assign(committed, request.body.offsets);
  node.reply(request, { type: "commit_offsets_ok" });
});
node.on("list_committed_offsets", (request) => {
  const offsets = request.body.keys.map((key) => [key, variant === "lists end" ? logs[key]?.at(-1)[0] : committed[key]]);
  node.reply(request, { type: "list_committed_offsets_ok", offsets: Object.fromEntries(offsets) });
});
