// The node that real-time.mjs measures with. It appends to the file in its argument how long each message from a peer
// took, and when it answered each request, in microseconds of the system's monotonic clock.

import { openSync, writeSync } from "node:fs";
import { createInterface } from "node:readline";

const samples = openSync(process.argv[2], "a");
const now = () => Number(process.hrtime.bigint() / 1_000n);
/** @type {number[]} */
const messages = [];
/** @type {string[]} */
let peers = [];

createInterface({ input: process.stdin }).on("line", (line) => {
  const { src, dest: self, body } = JSON.parse(line);
  /** @type {(dest: string, body: object) => void} */
  const send = (dest, body) => void process.stdout.write(`${JSON.stringify({ src: self, dest, body })}\n`);
  const { type, message, msg_id } = body;
  if (message !== undefined) messages.push(message);
  if (type === "gossip") return void writeSync(samples, `delay ${now() - body.sent}\n`);
  if (type === "init") peers = body.node_ids.filter((/** @type {string} */ id) => id !== self);
  if (type === "broadcast" || type === "generate") peers.forEach((peer) => send(peer, { type: "gossip", message, sent: now() }));
  writeSync(samples, `reply ${now()}\n`);
  send(src, { type: `${type}_ok`, in_reply_to: msg_id, id: `${src}-${msg_id}`, ...(type === "read" && { messages }) });
});
