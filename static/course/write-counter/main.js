const node = require("faultline/node");

const key = "total";
let lastRead = 0;
let added = 0;

async function readTotal() {
  const { value } = await node
    .rpc("seq-kv", { type: "read", key })
    .catch((error) => {
      if (error.code === 20) return { value: 0 }; // no key yet
      throw error;
    });
  lastRead = value;
  return value;
}

node.on("add", async (request) => {
  const value = (await readTotal()) + request.body.delta;
  await node.rpc("seq-kv", { type: "write", key, value });
  added += request.body.delta;
  node.reply(request, { type: "add_ok" });
});

node.on("read", async (request) => {
  const value = await readTotal();
  node.reply(request, { type: "read_ok", value });
});

node.show(() => ({ lastRead, added }));
