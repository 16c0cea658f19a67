// The clocks, and what Node.js does after every callback: ticks, promise jobs, then unhandled rejections.

const host = require("./host.cjs");

/** The virtual time in microseconds. The wall clock counts from `originMs`, which is 2025-01-01T00:00Z. */
const clock = { monotonic: 0, wall: 0, originMs: 1_735_689_600_000 };
/** @type {(() => void)[]} */
let ticks = [];
/** @type {Map<Promise<unknown>, unknown>} */
const rejections = new Map();

host.trackRejection = (promise, reason, isHandled) =>
  void (isHandled ? rejections.delete(promise) : rejections.set(promise, reason));

host.fail = (error) => require("./failure.cjs").fail(error);

/** @param {unknown} callback */
function checkCallback(callback) {
  if (typeof callback !== "function") throw new TypeError(`The callback must be a function, not ${typeof callback}`);
}

/** @param {Function} callback @param {unknown[]} args */
function nextTick(callback, ...args) {
  checkCallback(callback);
  ticks.push(() => callback(...args));
}

/** Runs a callback of the event loop, and all that it queues. @param {(argument: any) => void} callback @param {unknown} [argument] */
function runTask(callback, argument) {
  attempt(callback, argument);
  for (;;) {
    while (ticks.length > 0) {
      const batch = ticks;
      ticks = [];
      for (const tick of batch) attempt(tick);
    }
    if (!attempt(host.runJobs) || ticks.length > 0) continue;
    if (rejections.size === 0) return;
    const [[promise, reason]] = rejections;
    rejections.delete(promise);
    attempt(() => require("./failure.cjs").reportRejection(reason, promise));
  }
}

/** Returns whether the callback finished without an exception. @param {(argument: any) => void} callback @param {unknown} [argument] */
function attempt(callback, argument) {
  try {
    callback(argument);
    return true;
  } catch (error) {
    require("./failure.cjs").reportException(error);
    return false;
  }
}

module.exports = { clock, rejections, checkCallback, nextTick, runTask };
