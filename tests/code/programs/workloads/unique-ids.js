// Generates IDs.
const node = require("faultline/node");
const variant = require("./variant");

const boot = Date.now();
let count = 0;
const formats = {
  "": () => `["${node.id}",${boot},${count}]`,
  "128 bits": () => `1${"0".repeat(30)}${count}${node.id.slice(1)}`,
  "no node": () => count,
  "no boot": () => `"${node.id}-${count}"`,
  "key order": () => (node.id === "n0" ? `{"a":${count},"b":0}` : `{ "b":0, "a":${count} }`),
  wraps: () => count % 300,
};

node.on("generate", ({ src, body }) => {
  count++;
  const reply = `{"type":"generate_ok","in_reply_to":${body.msg_id},"id":${formats[variant]()}}`;
  console.log(`{"src":"${node.id}","dest":"${src}","body":${reply}}`);
});
