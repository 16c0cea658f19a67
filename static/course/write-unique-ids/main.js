const node = require("faultline/node");

// Each node runs its own copy of this program.
let count = 0;
/** @type {unknown[]} */
const issued = [];

node.on("generate", (request) => {
  count += 1;
  const id = count;
  issued.push(id);
  node.reply(request, { type: "generate_ok", id });
});

node.show(() => ({ issued }));
