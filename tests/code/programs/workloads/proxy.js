// Passes key-value requests to a service.
const node = require("faultline/node");
const variant = require("./variant");

const service = variant.endsWith("-kv") ? variant : "lin-kv";

async function proxy(request) {
  const { type, key, value, from, to } = request.body;
  const isBlind = variant === "blind cas" && type === "cas";
  if (variant === "never finds" && type === "read") throw new node.Error(20, "not found");
  const reply = await node.rpc(service, isBlind ? { type: "write", key, value: to } : { type, key, value, from, to });
  if (variant === "fails but writes" && value % 3 === 0) throw new node.Error(11, "busy");
  if (variant === "uncertain" && Math.random() < 0.3) throw new node.Error(0, "timeout");
  node.reply(request, { type: `${type}_ok`, value: reply.value });
}

["read", "write", "cas"].forEach((type) => node.on(type, proxy));
