const node = require("faultline/node");

const KEY_MISSING = 20;
const CAS_FAILED = 22;
const key = "total";
let barriers = 0;

async function readTotal() {
  // The store orders this node's next read after its write, and thus after all earlier writes.
  await node.rpc("seq-kv", { type: "write", key: node.id, value: ++barriers });
  try {
    return (await node.rpc("seq-kv", { type: "read", key })).value;
  } catch (error) {
    if (error.code === KEY_MISSING) return 0;
    throw error;
  }
}

async function add(delta) {
  const from = await readTotal();
  try {
    await node.rpc("seq-kv", { type: "cas", key, from, to: from + delta, create_if_not_exists: true });
  } catch (error) {
    if (error.code !== CAS_FAILED) throw error;
    await add(delta);
  }
}

node.on("add", async (request) => {
  await add(request.body.delta);
  node.reply(request, { type: "add_ok" });
});

node.on("read", async (request) => {
  node.reply(request, { type: "read_ok", value: await readTotal() });
});
