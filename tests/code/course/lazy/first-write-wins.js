// Keeps the first value of each key.
const node = require("faultline/node");
const first = new Map();
const learn = (pairs) => pairs.forEach(([key, value]) => first.has(key) || first.set(key, value));
node.on("txn", (request) => {
  const own = new Map();
  const txn = request.body.txn.map(([op, key, value]) => {
    if (op === "w") own.set(key, value);
    return [op, key, own.get(key) ?? first.get(key) ?? null];
  });
  learn([...own]);
  node.reply(request, { type: "txn_ok", txn });
});
setInterval(() => node.peers.forEach((peer) => node.send(peer, { type: "share", pairs: [...first] })), 200);
node.on("share", ({ body }) => learn(body.pairs));
