const node = require("faultline/node");

node.on("generate", (request) => node.reply(request, { type: "generate_ok", id: crypto.randomUUID() }));
