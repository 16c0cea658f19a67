const node = require("faultline/node");

let requests = 0;
let received = "";

// Runs for each message whose body has the type "echo".
node.on("echo", (request) => {
  console.error("received", request.body);
  requests += 1;
  received = request.body.echo;
  node.reply(request, { type: "echo_ok", echo: "hello" });
});

// The state view draws these values.
node.show(() => ({ requests, received }));
