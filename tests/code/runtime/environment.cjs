// Assertions that hold in Node.js with TZ=UTC, and must hold in the simulator. It logs "passed" at the end.

const assert = require("node:assert/strict");
const crypto = require("crypto");
const EventEmitter = require("events");
const path = require("path");
const { setTimeout: sleep } = require("timers/promises");
const util = require("util");

async function eventLoop() {
  const order = [];
  setTimeout(() => order.push("late"), 60);
  clearTimeout(Number(setTimeout(() => order.push("canceled"), 2)));
  setTimeout(() => {
    setImmediate(() => order.push("immediate"));
    Promise.resolve().then(() => order.push("promise"));
    process.nextTick((name) => order.push(name), "tick");
  }, 1);
  let runs = 0;
  const interval = setInterval(() => ++runs === 3 && clearInterval(interval), 1).unref();
  const handledLater = Promise.reject(new Error("handled before the end of the task"));
  await null;
  handledLater.catch(() => {});
  assert.equal(await sleep(200, "value"), "value");
  assert.deepEqual([order, runs], [["tick", "promise", "immediate", "late"], 3]);

  Promise.reject("unhandled");
  assert.equal((await EventEmitter.once(process, "unhandledRejection"))[0], "unhandled");
  assert.equal(await util.promisify((x, done) => done(null, x + 1))(1), 2);
}

function events() {
  function Old() {
    EventEmitter.call(this);
  }
  util.inherits(Old, EventEmitter);
  for (const emitter of [new Old(), new (class extends EventEmitter {})()]) {
    const seen = [];
    emitter.once("a", (x) => seen.push(x)).prependListener("a", (x) => seen.push(-x));
    assert.deepEqual([emitter.emit("a", 1), emitter.emit("a", 2), emitter.emit("b"), seen], [true, true, false, [-1, 1, -2]]);
  }
}

function values() {
  assert.equal(require("tty").isatty(99), false);
  assert.equal(
    util.format("%s %d%% %j", "a", "2", [1], { "b-c": undefined, d: [1n, "x"] }),
    "a 2% [1] { 'b-c': undefined, d: [ 1n, 'x' ] }",
  );
  assert.equal(util.inspect([new Map([[1, new Set([2])]]), [[[3]]]]), "[ Map(1) { 1 => Set(1) { 2 } }, [ [ [Array] ] ] ]");
  const original = { map: new Map([[{}, new Set([1])]]), date: new Date(5), bytes: new Uint8Array([1]) };
  original.self = original;
  const copy = structuredClone(original);
  assert(copy.self === copy && util.isDeepStrictEqual(copy, original));
  [...copy.map.values()][0].add(2);
  assert.notDeepEqual(copy, original);
  assert.equal(path.join("a", "../b", "./c.js"), "b/c.js");
  assert.match(new Error("here").stack, /^Error: here\n {4}at values /);
}

function bytes() {
  const [text, decoder] = ["aé😀", new TextDecoder()];
  assert.equal(Buffer.from(text).toString("hex"), "61c3a9f09f9880");
  assert.equal(`${Buffer.concat([Buffer.from("YQ==", "base64"), Buffer.from([0xff])])}`, "a\ufffd");
  assert.equal(
    [...new TextEncoder().encode(text)].map((byte) => decoder.decode(Uint8Array.of(byte), { stream: true })).join(""),
    text,
  );
  assert.equal(Buffer.from([1, 2]).readUInt16BE(), 258);
  assert.match(crypto.randomUUID(), /^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
  assert.deepEqual([crypto.randomBytes(5).length, crypto.randomInt(7, 8)], [5, 7]);
}

function edgeCases() {
  const sorted = (texts, options) => texts.split(" ").sort((a, b) => a.localeCompare(b, "en", options)).join(" ");
  assert.equal(sorted("b A a B é e f 1 _ n10 n2"), "_ 1 a A b B e é f n10 n2");
  assert.equal(sorted("n10 n2 n1", { numeric: true }), "n1 n2 n10");
  assert.equal("a".localeCompare("Á", "en", { sensitivity: "base" }), 0);
  assert.deepEqual([`${Buffer.alloc(3, "a")}`, `${Buffer.alloc(4, ".").fill("xy", 1)}`], ["aaa", ".xyx"]);
  assert.equal(Buffer.from("a\nb\nc").lastIndexOf("\n"), 3);
  assert.equal(`${Buffer.concat([Buffer.from("ab"), Buffer.from("cd")], 3)}`, "abc");
  try {
    assert.fail(`wrote ${Buffer.alloc(1).writeUInt8(300)} byte`);
  } catch (error) {
    assert.equal(error.code, "ERR_OUT_OF_RANGE");
  }
  const decoder = new (require("string_decoder").StringDecoder)("utf8");
  assert.deepEqual([decoder.write(Buffer.from([0xc3])), decoder.end(Buffer.from([0xa9]))], ["", "é"]);
  const emitter = new EventEmitter();
  let runs = 0;
  emitter.once("a", () => emitter.emit("a")).once("a", () => runs++);
  emitter.emit("a");
  assert.equal(runs, 1);
}

function dates() {
  for (const date of [
    new Date(2020, 0, 2, 3),
    ...["2020-01-02T03:00", "Jan 2 2020 03:00", "2020-01-02T04:00+01:00"].map((text) => new Date(text)),
  ]) {
    assert.deepEqual([date.toISOString(), date.getHours(), Date.parse(date)], ["2020-01-02T03:00:00.000Z", 3, +date]);
  }
  assert.equal(`${new Date(0)}`, "Thu Jan 01 1970 00:00:00 GMT+0000 (Coordinated Universal Time)");
}

function math() {
  assert.deepEqual(
    [Math.log2(2 ** 29), Math.log10(1000), Math.cbrt(-27), Math.hypot(3, 4), Math.pow(10, 15)],
    [29, 3, -3, 5, 1e15],
  );
  for (const pair of ["sin asin", "cos acos", "tan atan", "sinh asinh", "cosh acosh", "tanh atanh", "exp log", "expm1 log1p"]) {
    const [forward, inverse] = pair.split(" ");
    assert(Math.abs(Math[inverse](Math[forward](0.7)) - 0.7) < 1e-15, pair);
  }
}

for (const check of [events, values, bytes, edgeCases, dates, math]) check();
eventLoop().then(() => console.error("passed"));
