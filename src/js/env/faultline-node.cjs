// faultline/node: handlers, replies and RPC on top of Maelstrom's protocol. See docs/node-api.md.
// This file also runs in Node.js, where `show` does nothing and the disk is in memory.

/* global process */
const readline = require("node:readline");

/** @typedef {{ type: string, msg_id?: number | string, in_reply_to?: number | string, [field: string]: any }} Body */
/** @typedef {{ src: string, dest: string, body: Body }} Message */

const TIMEOUT = 0;
const NOT_SUPPORTED = 10;
const DEFAULT_TIMEOUT_MS = 1000;

const simulator = Reflect.get(process, Symbol.for("faultline"));
/** The JSON of each value. @type {Map<string, string>} */
const storage = simulator?.disk ?? new Map();
/** @type {Map<string, (message: Message) => unknown>} */
const handlers = new Map();
/** The callback of each RPC that awaits a reply, by its `msg_id`. @type {Map<unknown, (reply: Body) => void>} */
const pending = new Map();
/** The `init` and `topology` requests that their handlers have not answered. @type {WeakSet<Message>} */
const unanswered = new WeakSet();
let lastMessageId = 0;

/** An error of the protocol. Thrown in a handler, it becomes the reply. */
class RpcError extends Error {
  /** @param {number} code */
  constructor(code, text = `error ${code}`) {
    super(text);
    this.code = code;
    this.text = text;
  }
}
RpcError.prototype.name = "node.Error";

const node = {
  id: "",
  ids: /** @type {string[]} */ ([]),
  peers: /** @type {string[]} */ ([]),
  neighbors: /** @type {string[]} */ ([]),
  Error: RpcError,

  /** @param {string} type @param {(message: Message) => unknown} handler */
  on(type, handler) {
    if (typeof handler !== "function") throw new TypeError("node.on needs a message type and a function");
    if (handlers.has(type)) throw new Error(`There is already a handler for "${type}"`);
    handlers.set(type, handler);
  },

  /** @param {string} dest @param {Body} body */
  send(dest, body) {
    if (!node.id) throw new Error('A node cannot send before init. Send from node.on("init", …) or later');
    if (typeof dest !== "string") throw new TypeError(`The destination must be a node's ID, not ${JSON.stringify(dest)}`);
    if (typeof body?.type !== "string") throw new TypeError('The body of a message needs a type, as in { type: "echo_ok" }');
    process.stdout.write(JSON.stringify({ src: node.id, dest, body }) + "\n");
  },

  /** @param {Message} request @param {Body} body */
  reply(request, body) {
    if (!request?.body)
      throw new TypeError("node.reply needs the whole request, with its src and body, and then the reply's body");
    unanswered.delete(request);
    node.send(request.src, { ...body, in_reply_to: request.body.msg_id });
  },

  /** @param {string} dest @param {Body} body @returns {Promise<Body>} */
  rpc(dest, body, timeoutMs = DEFAULT_TIMEOUT_MS) {
    const id = nextMessageId();
    node.send(dest, { ...body, msg_id: id });
    const location = simulator?.lastLocation();
    return new Promise((resolve, reject) => {
      /** @param {Body} reply */
      const settle = (reply) => {
        pending.delete(id);
        clearTimeout(timer);
        if (reply.type !== "error") return resolve(reply);
        const error = new RpcError(reply.code, reply.text);
        simulator?.origins.set(error, location);
        reject(error);
      };
      const expire = () =>
        settle({ type: "error", code: TIMEOUT, text: `${dest} did not reply to ${body.type} in ${timeoutMs} ms` });
      const timer = timeoutMs === Infinity ? undefined : setTimeout(expire, timeoutMs);
      pending.set(id, settle);
    });
  },

  /** @param {number} ms */
  sleep: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),

  /** @param {() => object} getState */
  show(getState) {
    if (typeof getState !== "function") throw new TypeError("node.show needs a function, as in node.show(() => ({ count }))");
    simulator?.show(getState);
  },

  /** Passes a fact about the node's state to an exercise's checks. @param {Body} fact */
  report(fact) {
    if (typeof fact?.type !== "string") throw new TypeError('node.report needs an object with a type, as in { type: "leader", term }');
    process.stderr.write(`report ${JSON.stringify(fact)}\n`);
  },

  disk: {
    /** @param {string} key */
    get(key) {
      const json = storage.get(String(key));
      return json && JSON.parse(json);
    },
    /** @param {string} key @param {unknown} value */
    async set(key, value) {
      const json = value instanceof Set || value instanceof Map ? undefined : JSON.stringify(value);
      if (!json) throw new TypeError(`The value for "${key}" must be JSON. Store a Set or a Map as [...value]`);
      await storage.set(String(key), json);
    },
    /** @param {string} key */
    async delete(key) {
      await storage.delete(String(key));
    },
    keys: () => [...storage.keys()].sort(),
  },
};

/** IDs start at a random million, so that a late reply from before a restart is not taken for that of a new request. */
function nextMessageId() {
  lastMessageId ||= Math.floor(Math.random() * 1e6) * 1e6;
  return ++lastMessageId;
}

/** @param {Message} message */
function receive(message) {
  const { type, in_reply_to: requestId } = message.body;
  if (requestId !== undefined && requestId !== null) return pending.get(requestId)?.(message.body);
  const handler = type === "init" || type === "topology" ? configure : (handlers.get(type) ?? refuse);
  try {
    const result = handler(message);
    if (result instanceof Promise) result.catch((error) => process.nextTick(fail, message, error));
  } catch (error) {
    fail(message, error);
  }
}

/** Handles `init` and `topology`. The lists change in place, so that they can be imported by name. @param {Message} message */
async function configure(message) {
  const { body } = message;
  if (body.type === "init") {
    node.id = body.node_id;
    node.ids.splice(0, Infinity, ...body.node_ids);
    node.peers.splice(0, Infinity, ...node.ids.filter((id) => id !== node.id));
  } else {
    node.neighbors.splice(0, Infinity, ...(body.topology[node.id] ?? []));
  }
  unanswered.add(message);
  await handlers.get(body.type)?.(message);
  if (unanswered.has(message)) node.reply(message, { type: `${body.type}_ok` });
}

/** @param {Message} message */
function refuse({ body }) {
  // A handler may acknowledge a message that came from `send`, for which nothing waits.
  if (!String(body.type).endsWith("_ok")) throw new RpcError(NOT_SUPPORTED, `${node.id} has no handler for "${body.type}"`);
}

/** @param {Message} message @param {unknown} error */
function fail(message, error) {
  if (!(error instanceof RpcError) || message.body.type === "init") throw error;
  if (message.body.msg_id === undefined) console.error(`${message.body.type} from ${message.src} failed: ${error.text}`);
  else node.reply(message, { type: "error", code: error.code, text: error.text });
}

readline.createInterface({ input: process.stdin }).on("line", (line) => receive(JSON.parse(line)));

module.exports = node;
