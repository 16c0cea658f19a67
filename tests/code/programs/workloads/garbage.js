// Replies with the right type, and with random values in every field.
const node = require("faultline/node");
const variant = require("./variant");

const atoms = [null, -1, 0, 1, 2, 0.5, 1e300, "MAX", "MIN", "r", "w", "n0", "@1\u001b[2J", true];
const pick = (items) => items[Math.floor(Math.random() * items.length)];
const list = (depth) => Array.from({ length: pick([0, 1, 2, 2, 3]) }, () => anything(depth - 1));
const anything = (depth) => (depth === 0 ? pick(atoms) : pick([pick(atoms), list(depth), { ...list(depth) }]));
const types = "echo generate broadcast add read send poll commit_offsets list_committed_offsets write cas txn leader";
const fields = "code echo id messages value offset offsets txn term leader";

for (const type of types.split(" ")) {
  node.on(type, (request) => {
    const body = Object.fromEntries(fields.split(" ").map((field) => [field, anything(variant === "flat" ? 0 : 2)]));
    body.msgs = pick([anything(2), { 0: [[pick(atoms), 1]] }]);
    Object.assign(body, { type: Math.random() < 0.1 ? "error" : `${type}_ok`, in_reply_to: request.body.msg_id });
    const line = JSON.stringify({ src: node.id, dest: request.src, body });
    console.log(line.replaceAll('"MAX"', 2n ** 63n - 1n).replaceAll('"MIN"', -(2n ** 63n)));
  });
}
