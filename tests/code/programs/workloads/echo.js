// Answers echo requests.
const node = require("faultline/node");
const variant = require("./variant");

node.on("echo", async (request) => {
  const reply = { type: "echo_ok", echo: request.body.echo };
  if (variant === "forwards" && node.id !== "n0") return console.log(JSON.stringify({ ...request, dest: "n0" }));
  if (variant === "silent") return;
  if (variant === "refuses" || (variant === "flaky" && request.body.msg_id % 4 === 0)) throw new node.Error(11, "busy");
  if (variant === "late") await node.sleep(1100);
  if (variant === "uppercase") reply.echo = reply.echo.toUpperCase();
  if (variant === "wrong type") reply.type = "echo";
  node.reply(request, { ...reply, extra: [1] });
  if (variant === "replies twice") node.reply(request, { ...reply, echo: "again" });
});
