const node = require("faultline/node");

const store = new Map();

node.on("txn", async (request) => {
  const txn = [];
  for (const [op, key, value] of request.body.txn) {
    if (op === "w") {
      store.set(key, value);
      const body = { type: "replicate", key, value };
      await Promise.all(
        node.peers.map((peer) => node.rpc(peer, body)),
      );
    }
    const result = op === "w" ? value : store.get(key);
    txn.push([op, key, result ?? null]);
  }
  node.reply(request, { type: "txn_ok", txn });
});

node.on("replicate", (request) => {
  store.set(request.body.key, request.body.value);
  node.reply(request, { type: "replicate_ok" });
});

node.show(() => ({ store }));
