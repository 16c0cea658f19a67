// Uses the service that the variant names: n0 counts to 100 in a key, and n1 reads it. Both log the results.
const node = require("faultline/node");
const variant = require("./variant");

const call = (body) => node.rpc(variant, { key: ["any", { json: 1 }], ...body }).catch((error) => ({ value: -error.code }));

async function run() {
  for (let value = 1; value <= 100; value++) {
    await node.sleep(node.id === "n0" ? 10 : 25);
    if (node.id === "n0") await call({ type: "write", value });
    const reply = await call({ type: variant === "lin-tso" ? "ts" : "read" });
    console.error(reply.ts ?? reply.value);
  }
}

node.on("init", () => void run());
