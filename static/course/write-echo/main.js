const node = require("faultline/node");

/** @type {string[]} */
const received = [];

// Runs for each message whose body has the type "echo".
node.on("echo", (request) => {
  console.error("received", request.body);
  received.push(request.body.echo);
  node.reply(request, { type: "echo_ok", echo: "hello" });
});

// The state view draws what this function returns.
node.show(() => ({ received }));
