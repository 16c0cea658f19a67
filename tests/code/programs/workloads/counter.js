// A counter in one key of seq-kv.
const node = require("faultline/node");
const variant = require("./variant");

const store = (body) => node.rpc("seq-kv", { key: "total", ...body });
const read = async () => (await store({ type: "read" }).catch(() => ({ value: 0 }))).value;
let adds = 0;
let unknownAdds = 0;

node.on("add", async (request) => {
  let { delta } = request.body;
  const isOdd = delta !== 0 && ++adds % 5 === 0;
  const isPartial = variant === "partial add" && delta === 4 && unknownAdds++ === 0;
  if (isPartial) delta = 1;
  if (variant === "adds twice" && isOdd) delta *= 2;
  if (variant === "uncertain" && isOdd && adds % 2 === 0) delta = 0;
  for (let done = false; !done; ) {
    const from = await read();
    const to = from + delta;
    const update = variant === "no cas" ? { type: "write", value: to } : { type: "cas", from, to, create_if_not_exists: true };
    done = await store(update).catch(() => false);
  }
  if (isPartial || (variant === "uncertain" && isOdd)) throw new node.Error(1000, "unknown");
  if (variant === "fails but adds" && isOdd) throw new node.Error(14, "aborted");
  node.reply(request, { type: "add_ok" });
});

node.on("read", async (request) => {
  if (variant !== "stale reads") await store({ type: "write", key: "sync", value: Math.random() });
  node.reply(request, { type: "read_ok", value: await read() });
});
