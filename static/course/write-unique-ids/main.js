const node = require("faultline/node");

// Each node runs its own copy of this program.
let count = 0;
const issued = new Set();

node.on("generate", (request) => {
  count += 1;
  const id = count;
  issued.add(id);
  node.reply(request, { type: "generate_ok", id });
});

node.show(() => ({ count, issued: [...issued] }));
