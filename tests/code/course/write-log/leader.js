const node = require("faultline/node");

const logs = {};
const committed = {};
const byKey = (keys, valueOf) => Object.fromEntries(keys.map((key) => [key, valueOf(key)]));

const operations = {
  send: ({ key, msg }) => ({ offset: (logs[key] ??= []).push(msg) - 1 }),
  poll: ({ offsets }) => ({ msgs: byKey(Object.keys(offsets), (key) => [...(logs[key] ?? []).entries()].slice(offsets[key])) }),
  commit_offsets: ({ offsets }) => {
    for (const key in offsets) committed[key] = Math.max(committed[key] ?? 0, offsets[key]);
  },
  list_committed_offsets: ({ keys }) => ({ offsets: byKey(keys, (key) => committed[key]) }),
};

for (const [type, operation] of Object.entries(operations)) {
  node.on(type, async (request) => {
    const [leader] = node.ids;
    const body = node.id === leader ? operation(request.body) : await node.rpc(leader, request.body);
    node.reply(request, { ...body, type: `${type}_ok` });
  });
}
