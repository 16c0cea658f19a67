const node = require("faultline/node");

const seen = new Set();

/** @type {(peer: string, message: number, timeout: number) => void} */
function deliver(peer, message, timeout) {
  node.rpc(peer, { type: "copy", message }, timeout).catch(() => deliver(peer, message, 2 * timeout));
}

node.on("broadcast", (request) => {
  seen.add(request.body.message);
  for (const peer of node.peers) deliver(peer, request.body.message, 500);
  node.reply(request, { type: "broadcast_ok" });
});
node.on("copy", (request) => {
  seen.add(request.body.message);
  node.reply(request, { type: "copy_ok" });
});
node.on("read", (request) => node.reply(request, { type: "read_ok", messages: [...seen] }));
