// `process` and its standard streams.

const { EventEmitter, iterate } = require("./events.cjs");
const { clock, nextTick } = require("./loop.cjs");
const { stop, write } = require("./output.cjs");
const { withUnsupported } = require("./unsupported.cjs");

/** The lines that have arrived while nothing was reading. @type {string[]} */
const unread = [];
/** The open readline interfaces, which get each line without the detour through bytes. @type {((line: string) => void)[]} */
const lineReaders = [];
let isPaused = false;
let isText = false;

/** @param {string} text */
const toChunk = (text) => (isText ? text : require("./buffer.cjs").Buffer.from(text));

class Stdin extends EventEmitter {
  fd = 0;
  readable = true;

  setEncoding() {
    isText = true;
    return this;
  }

  pause() {
    isPaused = true;
    return this;
  }

  resume() {
    isPaused = false;
    nextTick(deliver);
    return this;
  }

  read() {
    return unread.length > 0 ? toChunk(unread.splice(0).join("\n") + "\n") : null;
  }

  [Symbol.asyncIterator]() {
    return iterate(this, "data");
  }
}

const stdin = withUnsupported("process.stdin", "pipe setRawMode", new Stdin(), "Use readline.");
stdin.on("newListener", () => nextTick(deliver));

function deliver() {
  while (unread.length > 0 && !isPaused) {
    const wantsData = stdin.listenerCount("data") > 0;
    if (!wantsData && lineReaders.length === 0) return void stdin.emit("readable");
    const line = /** @type {string} */ (unread.length === 1 ? unread.pop() : unread.shift());
    for (let index = 0; index < lineReaders.length; index++) lineReaders[index](line);
    if (wantsData) require("./chunks.cjs").emitChunks(line + "\n", (chunk) => stdin.emit("data", toChunk(chunk)));
  }
}

/** @param {string} line */
function receiveLine(line) {
  unread.push(line);
  deliver();
}

/** @param {number} fd @param {"O" | "E"} tag */
function outputStream(fd, tag) {
  /** @param {unknown} chunk @param {unknown} [encoding] @param {unknown} [callback] */
  function writeChunk(chunk, encoding, callback = encoding) {
    if (typeof chunk === "string") write(tag, chunk, writeChunk);
    else if (chunk instanceof Uint8Array) write(tag, require("./buffer.cjs").Buffer.from(chunk).toString(), writeChunk);
    else throw new TypeError(`A stream accepts a string or a Buffer, not ${typeof chunk}`);
    if (typeof callback === "function") nextTick(callback, null);
    return true;
  }
  return Object.assign(new EventEmitter(), {
    fd,
    writable: true,
    write: writeChunk,
    cork() {},
    uncork() {},
    setEncoding() {},
    setDefaultEncoding() {},
  });
}

function hrtime([seconds, nanos] = [0, 0]) {
  const elapsed = (clock.monotonic - seconds * 1e6) * 1e3 - nanos;
  return [Math.floor(elapsed / 1e9), elapsed % 1e9];
}
hrtime.bigint = () => BigInt(clock.monotonic) * 1000n;

const process = Object.assign(new EventEmitter(), {
  stdin,
  stdout: outputStream(1, "O"),
  stderr: outputStream(2, "E"),
  pid: 0,
  argv: ["node"],
  execArgv: [],
  env: {},
  platform: "linux",
  version: "v22.0.0",
  versions: { node: "22.0.0" },
  nextTick,
  hrtime,
  cwd: () => "/",
  uptime: () => clock.monotonic / 1e6,
  openStdin: () => stdin.resume(),
  emitWarning: (/** @type {unknown} */ warning) => write("E", `Warning: ${warning}\n`),
  exit: (code = 0) => stop("exit", `it called process.exit(${code}).`),
});
withUnsupported("process", "abort chdir cpuUsage kill memoryUsage resourceUsage", process);

module.exports = { process, lineReaders, receiveLine };
