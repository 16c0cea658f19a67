// A node that runs as a real process. Its argument selects a behavior or a mistake.

const fs = require("node:fs");

const mode = process.argv[2];
const file = `${process.env.FAULTLINE_DATA_DIR}/values`;
const seen = new Set(mode === "durable" && fs.existsSync(file) ? fs.readFileSync(file, "utf8").match(/\d+/g)?.map(Number) : []);
const store = new Map();
let [self, peers] = [null, []];

const send = (dest, body, src = self) => console.log(JSON.stringify({ src, dest, body }));
const gossip = (values) => peers.forEach((peer) => send(peer, { type: "gossip", values }));

const handlers = {
  init({ node_id, node_ids }) {
    [self, peers] = [node_id, node_ids.filter((id) => id !== node_id)];
    if (mode !== "no-retry") setInterval(() => gossip([...seen]), 200);
    if (mode === "slow-init") gossip([]);
  },
  topology() {},
  echo: ({ echo }) => ({ echo: mode === "markup" ? "</script><img src=x>" : echo }),
  broadcast({ message }) {
    seen.add(message);
    if (mode === "durable") fs.appendFileSync(file, `${message}\n`);
    gossip([message]);
  },
  gossip({ values }) {
    if (!self) throw new Error("gossip before init");
    values.forEach((value) => seen.add(value));
  },
  read: ({ key }) => (key === undefined ? { messages: [...seen] } : { value: store.get(key) ?? null }),
  write: ({ key, value }) => void store.set(key, value),
  cas: ({ key, from, to }) => (store.get(key) === from ? void store.set(key, to) : { type: "error", code: 22 }),
  txn: ({ txn }) => ({ txn: txn.map(([f, key, value]) => [f, key, (f === "w" ? store.set(key, value) : store).get(key) ?? null]) }),
};

function handle({ src, body }) {
  console.error(`${mode === "markup" ? "<!--<script><img src=x>" : "received"} ${body.type} from ${src}`);
  if (mode === "proxy" && body.key !== undefined) return send("lin-kv", body, src);
  const reply = handlers[body.type](body);
  if (body.msg_id) send(src, { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...reply });
}

require("node:readline")
  .createInterface({ input: process.stdin })
  .on("line", (line) => {
    const message = JSON.parse(line);
    if (mode === "slow-init" && message.body.node_id === "n1") setTimeout(handle, 2_500, message);
    else handle(message);
  });
