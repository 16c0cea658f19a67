// The node's disk. A write is visible at once, and durable when its promise resolves.

const { emit, stopAtLimit } = require("./output.cjs");
const { locateOutput } = require("./stack.cjs");

const MAX_DISK_MB = 2;
const MAX_KEYS = 50_000;

/** The JSON of each value. @type {Map<string, string>} */
const entries = new Map();
/** @type {((value?: undefined) => void)[]} */
const pendingWrites = [];
let usedChars = 0;

/** @param {string} key @param {string} json Empty to delete the key. */
function store(key, json) {
  const previous = entries.get(key);
  usedChars += (json ? key.length + json.length : 0) - (previous ? key.length + previous.length : 0);
  if (json) entries.set(key, json);
  else entries.delete(key);
}

/** @param {string} key */
function write(key, json = "") {
  store(key, json);
  if (usedChars > MAX_DISK_MB << 20) stopAtLimit(`it stored more than ${MAX_DISK_MB} MB on its disk.`);
  if (entries.size > MAX_KEYS) stopAtLimit(`it stored more than ${MAX_KEYS} keys on its disk.`);
  emit("W", locateOutput(write), JSON.stringify(key) + "\t" + json);
  return new Promise((resolve) => pendingWrites.push(resolve));
}

/** @param {Record<string, unknown>} values */
function restore(values) {
  for (const [key, value] of Object.entries(values)) store(key, JSON.stringify(value));
}

const storage = { get: entries.get.bind(entries), keys: entries.keys.bind(entries), set: write, delete: write };

module.exports = { storage, restore, completeWrite: () => pendingWrites.shift()?.() };
