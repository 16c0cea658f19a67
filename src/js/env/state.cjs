// Encodes the state that a program shows.

const MAX_FIELDS = 8;
const MAX_NAME_CHARS = 40;
/** A larger field shows only its size. With a part of a set, the node would seem to lack the rest. */
const MAX_FIELD_CHARS = 32_000;
const MAX_ITEMS = 5_000;

/** @param {string} _key @param {unknown} value */
function replacer(_key, value) {
  if (value instanceof Set) return { $set: [...value] };
  if (value instanceof Map)
    return Object.fromEntries(
      Array.from(value, ([key, item]) => [typeof key === "object" ? JSON.stringify(key) : String(key), item]),
    );
  return typeof value === "bigint" || (typeof value === "number" && !Number.isFinite(value)) ? String(value) : value;
}

/** @param {unknown} value */
function stringify(value) {
  try {
    // A replacer is slow, and only needed for a nested Map or Set, which appears as {}, or a BigInt, which throws.
    const json = JSON.stringify(replacer("", value)) ?? "null";
    if (!json.includes("{}")) return json;
  } catch {
    // The second attempt handles it.
  }
  try {
    return JSON.stringify(value, replacer);
  } catch {
    return '"(not JSON)"';
  }
}

/** @param {any} value */
function encodeField(value) {
  if (typeof value === "string") return JSON.stringify(value.slice(0, MAX_FIELD_CHARS));
  const size = Array.isArray(value) ? value.length : value instanceof Set || value instanceof Map ? value.size : 0;
  const json = size <= MAX_ITEMS && stringify(value);
  return json && json.length <= MAX_FIELD_CHARS ? json : `{"size":${size || Object.keys(value).length}}`;
}

/** Returns the JSON `[[NAME, VALUE], …]`. @param {any} state */
function encodeState(state) {
  const hasFields = typeof state === "object" && state !== null && !(Symbol.iterator in state);
  const fields = Object.entries(hasFields ? state : { state }).slice(0, MAX_FIELDS);
  return `[${fields.map((field) => "[" + JSON.stringify(field[0].slice(0, MAX_NAME_CHARS)) + "," + encodeField(field[1]) + "]")}]`;
}

module.exports = { encodeState };
