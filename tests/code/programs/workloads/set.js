// A broadcast and a grow-only set.
const node = require("faultline/node");
const variant = require("./variant");

const seen = new Set();
const start = Date.now();
const gossip = (values) => node.peers.forEach((peer) => node.send(peer, { type: "gossip", values }));

function add(request) {
  const value = request.body.message ?? request.body.element;
  seen.add(value);
  gossip([value]);
  if (variant === "fails but adds" && value === 3) throw new node.Error(11, "busy");
  if (variant === "crashes but adds" && value === 3) throw new node.Error(13, "crash");
  node.reply(request, { type: `${request.body.type}_ok` });
}

node.on("broadcast", add);
node.on("add", add);
node.on("gossip", ({ body }) => body.values.forEach((value) => seen.add(value)));
node.on("read", (request) => {
  const isLate = node.id === "n1" && Date.now() - start > 2500;
  if (variant === "stops reading" && isLate) return;
  if (variant === "forgets" && isLate) seen.delete(2);
  const values = seen.size === 0 ? null : [...seen].map(variant === "strings" ? String : Number);
  if (variant === "phantom") values?.push(5000);
  node.reply(request, { type: "read_ok", messages: variant === "no array" ? seen : values, value: values });
});
if (variant !== "no retries") setInterval(() => gossip([...seen]), 400);
