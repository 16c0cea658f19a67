// Adds the globals of Node.js, and replaces or removes everything that depends on the machine.

const { clock } = require("./loop.cjs");
const { process } = require("./process.cjs");
const { random } = require("./random.cjs");
const { timers } = require("./timers.cjs");

const INEXACT_MATH =
  "acos acosh asin asinh atan atan2 atanh cbrt cos cosh exp expm1 hypot log log10 log1p log2 pow sin sinh tan tanh";

/** Defines a property whose module is compiled on first use. @param {object} owner @param {string} name @param {() => unknown} load */
function defineLazily(owner, name, load) {
  /** @param {unknown} value */
  const set = (value) => {
    Reflect.defineProperty(owner, name, { value, writable: true, configurable: true });
    return value;
  };
  Object.defineProperty(owner, name, { get: () => set(load()), set, configurable: true });
}

for (const name of ["WeakRef", "FinalizationRegistry", "SharedArrayBuffer", "Atomics", "performance"])
  Reflect.deleteProperty(globalThis, name);

const performance = { now: () => clock.monotonic / 1e3, timeOrigin: clock.originMs };
Object.assign(globalThis, timers, { global: globalThis, process, performance });

Math.random = random;
for (const name of INEXACT_MATH.split(" ")) defineLazily(Math, name, () => require("./math.cjs")[name]);

defineLazily(String.prototype, "localeCompare", () => require("./collate.cjs").localeCompare);

const NativeDate = Date;
defineLazily(globalThis, "Date", () => require("./date.cjs").virtualize(NativeDate));
defineLazily(globalThis, "console", () => require("./console.cjs"));
defineLazily(globalThis, "crypto", () => require("./crypto.cjs"));
defineLazily(globalThis, "structuredClone", () => require("./clone.cjs").structuredClone);
defineLazily(globalThis, "Buffer", () => require("./buffer.cjs").Buffer);
defineLazily(globalThis, "TextEncoder", () => require("./buffer.cjs").TextEncoder);
defineLazily(globalThis, "TextDecoder", () => require("./buffer.cjs").TextDecoder);
