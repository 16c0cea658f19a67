// Timers in virtual time.

const { checkCallback, clock, runTask } = require("./loop.cjs");

const MAX_DELAY_MS = 2 ** 31 - 1;
/** An immediate that another one queues waits this long, so that time passes for a program that polls with them. */
const NESTED_IMMEDIATE_MICROS = 1_000;

/** @typedef {{ due: number, order: number, timer: Timeout | null }} Entry A canceled entry has no timer. */

/** A binary heap, ordered by `due` and then `order`. @type {Entry[]} */
const queue = [];
/** The pending timers that were converted to numbers. @type {Map<number, Timeout>} */
const timersById = new Map();
/** @type {Set<Timeout>} */
const immediates = new Set();
let immediatesDue = Infinity;
let sequence = 0;

/** @param {Entry} a @param {Entry} b */
const isBefore = (a, b) => (a.due - b.due || a.order - b.order) < 0;

/** @param {Entry} entry */
function push(entry) {
  let index = queue.length;
  for (let parent; index > 0 && entry.due < queue[(parent = (index - 1) >> 1)].due; index = parent) queue[index] = queue[parent];
  queue[index] = entry;
}

function removeFirst() {
  const last = /** @type {Entry} */ (queue.pop());
  const { length } = queue;
  if (length === 0) return;
  let index = 0;
  for (let child; (child = 2 * index + 1) < length; index = child) {
    if (child + 1 < length && isBefore(queue[child + 1], queue[child])) child++;
    if (isBefore(last, queue[child])) break;
    queue[index] = queue[child];
  }
  queue[index] = last;
}

class Timeout {
  #id = ++sequence;
  /** @type {Function | null} */
  #callback;
  #args;
  #micros;
  #repeats;
  /** @type {Entry | undefined} */
  #entry;

  /** @param {Function} callback @param {number} ms @param {unknown[]} args @param {boolean} repeats */
  constructor(callback, ms, args, repeats) {
    checkCallback(callback);
    this.#callback = callback;
    this.#args = args;
    // Node.js also uses whole milliseconds, and 1 for a delay that is out of range.
    this.#micros = (ms >= 1 && ms <= MAX_DELAY_MS ? ms | 0 : 1) * 1_000;
    this.#repeats = repeats;
  }

  /** @param {Timeout} timer */
  static fire(timer) {
    if (timer.#repeats) timer.refresh();
    else timersById.delete(timer.#id);
    timer.#callback?.(...timer.#args);
  }

  refresh() {
    if (this.#entry) this.#entry.timer = null;
    if (this.#callback) push((this.#entry = { due: clock.monotonic + this.#micros, order: ++sequence, timer: this }));
    return this;
  }

  close() {
    this.#callback = null;
    timersById.delete(this.#id);
    return this.refresh();
  }

  // Standard input never ends, so no timer is needed to keep the process alive.
  ref() {
    return this;
  }

  unref() {
    return this;
  }

  hasRef() {
    return true;
  }

  [Symbol.toPrimitive]() {
    if (this.#entry?.timer) timersById.set(this.#id, this);
    return this.#id;
  }
}

/** Returns the monotonic time at which the next callback is due, or infinity. */
function nextDue() {
  while (queue.length > 0 && !queue[0].timer) removeFirst();
  return queue.length > 0 && queue[0].due < immediatesDue ? queue[0].due : immediatesDue;
}

function runDueTimers() {
  while (queue.length > 0 && queue[0].due <= clock.monotonic) {
    const { timer } = queue[0];
    queue[0].timer = null;
    removeFirst();
    if (timer) runTask(Timeout.fire, timer);
  }
}

function runImmediates() {
  if (immediatesDue === Infinity) return;
  const batch = [...immediates];
  immediates.clear();
  immediatesDue = Infinity;
  for (const immediate of batch) runTask(Timeout.fire, immediate);
}

/** @param {unknown} timer */
function clear(timer) {
  (timer instanceof Timeout ? timer : timersById.get(Number(timer)))?.close();
}

const timers = {
  /** @param {Function} callback @param {unknown[]} args */
  setTimeout: (callback, ms = 1, ...args) => new Timeout(callback, ms, args, false).refresh(),
  /** @param {Function} callback @param {unknown[]} args */
  setInterval: (callback, ms = 1, ...args) => new Timeout(callback, ms, args, true).refresh(),
  /** @param {Function} callback @param {unknown[]} args */
  setImmediate(callback, ...args) {
    const immediate = new Timeout(callback, 0, args, false);
    immediates.add(immediate);
    immediatesDue = clock.monotonic + NESTED_IMMEDIATE_MICROS;
    return immediate;
  },
  clearTimeout: clear,
  clearInterval: clear,
  clearImmediate: clear,
};

const promises = {
  /** @param {number} ms @param {unknown} [value] */
  setTimeout: (ms, value) => new Promise((resolve) => timers.setTimeout(resolve, ms, value)),
  /** @param {unknown} [value] */
  setImmediate: (value) => new Promise((resolve) => timers.setImmediate(resolve, value)),
  /** @param {number} ms @param {unknown} [value] */
  async *setInterval(ms, value) {
    for (let due = clock.monotonic / 1_000 + ms; ; due += ms) yield promises.setTimeout(due - clock.monotonic / 1_000, value);
  },
};
Reflect.set(timers.setTimeout, Symbol.for("nodejs.util.promisify.custom"), promises.setTimeout);
Reflect.set(timers.setImmediate, Symbol.for("nodejs.util.promisify.custom"), promises.setImmediate);

module.exports = { timers, promises, nextDue, runDueTimers, runImmediates };
