// Applies at once, and sleeps before it replies.
const node = require("faultline/node");
let term = 0, leader = null, heard = Date.now(), log = [], applied = 0;
const store = {}, patience = 500 + 500 * Math.random();
function apply() {
  const entry = log[applied++], { type, key, value, from, to } = entry.command;
  node.report({ type: "apply", term, index: applied, entry });
  if (type !== "write" && !(key in store)) return { type: "error", code: 20 };
  if (type === "cas" && store[key] !== from) return { type: "error", code: 22 };
  if (type !== "read") store[key] = type === "cas" ? to : value;
  return { type: type + "_ok", ...(type === "read" && { value: store[key] }) };
}
const ping = () => Promise.any(node.peers.map((peer) => node.rpc(peer, { type: "ping", term, log })));
setInterval(() => {
  if (leader === node.id) return void ping().catch(() => {});
  if (Date.now() - heard < patience) return;
  heard = Date.now();
  const mine = (term = term - (term % 3) + 3 + node.ids.indexOf(node.id));
  ping().then(() => term === mine && ((leader = node.id), node.report({ type: "leader", term })), () => {});
}, 150);
node.on("ping", (request) => {
  if (request.body.term < term) return;
  [term, leader, heard] = [request.body.term, request.src, Date.now()];
  if (request.body.log.length > log.length) log = request.body.log;
  while (applied < log.length) apply();
  node.reply(request, { type: "ping_ok", term });
});
for (const type of ["read", "write", "cas"]) node.on(type, async (request) => {
  if (!leader) throw new node.Error(11, "no leader");
  if (leader !== node.id) return node.reply(request, await node.rpc(leader, request.body));
  log.push({ term, command: request.body });
  const result = apply();
  await node.sleep(400);
  node.reply(request, result);
});
