// util.inspect and util.format. A value is printed as in Node.js, but on one line.

const MAX_ITEMS = 100;
const DEFAULT_DEPTH = 2;
const MAX_CACHED_TEXTS = 500;
const MAX_CACHED_CHARS = 24;
const CUSTOM = Symbol.for("nodejs.util.inspect.custom");

const { getPrototypeOf, keys, prototype: objectPrototype } = Object;
const { stringify } = JSON;
/** The text before the value of each common key. Programs often log every message. @type {Record<string, string>} */
const labels = Object.create(null);
/** @type {Record<string, string>} */
const quoted = Object.create(null);
let cachedTexts = 0;

/** @param {string} text */
const isWorthCaching = (text) => text.length <= MAX_CACHED_CHARS && cachedTexts++ < MAX_CACHED_TEXTS;

/** @typedef {{ value: object, parent: Ancestors } | null} Ancestors */

/** @param {string} text */
function quote(text) {
  const json = stringify(text);
  const result = "'" + (json.length === text.length + 2 ? text : json.slice(1, -1).replaceAll('\\"', '"')) + "'";
  if (isWorthCaching(text)) quoted[text] = result;
  return result;
}

/** @param {string} key */
function createLabel(key) {
  const label = (/^[A-Za-z_]\w*$/.test(key) ? key : quote(key)) + ": ";
  if (isWorthCaching(key)) labels[key] = label;
  return label;
}

/** @param {any} value @param {number} depth @param {Ancestors} parent @returns {string} */
function print(value, depth, parent) {
  switch (typeof value) {
    case "string":
      return quoted[value] ?? quote(value);
    case "number":
      return "" + value;
    case "object":
      return value === null ? "null" : printObject(value, depth, parent);
    case "bigint":
      return value + "n";
    case "function":
      return value.name ? `[Function: ${value.name}]` : "[Function (anonymous)]";
    default:
      return String(value);
  }
}

/** @param {any} value @param {number} depth @param {Ancestors} parent */
function printObject(value, depth, parent) {
  for (let ancestor = parent; ancestor; ancestor = ancestor.parent) if (ancestor.value === value) return "[Circular]";
  const self = { value, parent };
  if (value[CUSTOM]) return format(value[CUSTOM](depth, {}, inspect));
  if (getPrototypeOf(value) === objectPrototype) return depth < 0 ? "[Object]" : printFields(value, depth, self);
  if (value instanceof Error)
    return (parent ? `[${value}]` : value.stack) + (keys(value).length > 0 ? " " + printFields(value, depth, self) : "");
  if (value instanceof RegExp) return String(value);
  const name = value.constructor?.name ?? "Object";
  if (name === "Date") return value.toJSON() ?? "Invalid Date";
  if (depth < 0) return `[${name}]`;
  /** @param {unknown} item */
  const printItem = (item) => (typeof item === "number" ? item : print(item, depth - 1, self));
  if (Array.isArray(value)) return `[${list(value.slice(0, MAX_ITEMS).map(printItem), value.length)}]`;
  if (!(value instanceof Map || value instanceof Set || value.BYTES_PER_ELEMENT))
    return name + " " + printFields(value, depth, self);
  const first = value[Symbol.iterator]().take(MAX_ITEMS).toArray();
  const size = value.size ?? value.length;
  const items = list(
    first.map(value instanceof Map ? (/** @type {unknown[]} */ entry) => entry.map(printItem).join(" => ") : printItem),
    size,
  );
  return `${name}(${size}) ${value.BYTES_PER_ELEMENT ? `[${items}]` : `{${items}}`}`;
}

/** @param {unknown[]} items @param {number} total */
const list = (items, total) => (total === 0 ? "" : " " + items.join(", ") + omitted(total) + " ");
/** @param {number} total */
const omitted = (total) => (total > MAX_ITEMS ? `, ... ${total - MAX_ITEMS} more items` : "");

/** @param {any} object @param {number} depth @param {Ancestors} self */
function printFields(object, depth, self) {
  const names = keys(object);
  let text = "";
  for (let index = 0; index < names.length && index < MAX_ITEMS; index++) {
    const key = names[index];
    text += (index > 0 ? ", " : "{ ") + (labels[key] ?? createLabel(key)) + print(object[key], depth - 1, self);
  }
  return text ? text + omitted(names.length) + " }" : "{}";
}

/** @param {unknown} value @param {{ depth?: number | null }} [options] @param {number | null} [depth] @returns {string} */
function inspect(value, options, depth = options?.depth) {
  return print(value, depth === null ? Infinity : (depth ?? DEFAULT_DEPTH), null);
}
inspect.custom = CUSTOM;
inspect.defaultOptions = {};

/** @type {Record<string, (value: any) => string>} */
const PLACEHOLDERS = {
  "%s": (value) => (Array.isArray(value) || value?.toString === objectPrototype.toString ? print(value, 0, null) : String(value)),
  "%d": (value) => inspect(typeof value === "bigint" ? value : Number(value)),
  "%i": (value) => inspect(typeof value === "bigint" ? value : parseInt(value)),
  "%f": (value) => inspect(parseFloat(value)),
  "%j": stringify,
  "%o": (value) => print(value, 4, null),
  "%O": inspect,
  "%c": () => "",
};

/** @param {unknown[]} values @returns {string} */
function formatAll(values) {
  if (values.length === 0) return "";
  const first = values[0];
  let next = 1;
  let text = typeof first === "string" ? first : print(first, DEFAULT_DEPTH, null);
  if (values.length > 1 && text === first && text.includes("%")) {
    text = text.replace(/%[sdifjoOc%]/g, (mark) =>
      mark === "%%" ? "%" : next < values.length ? PLACEHOLDERS[mark](values[next++]) : mark,
    );
  }
  while (next < values.length) {
    const value = values[next++];
    text += " " + (typeof value === "string" ? value : print(value, DEFAULT_DEPTH, null));
  }
  return text;
}

/** @param {unknown[]} values */
const format = (...values) => formatAll(values);

module.exports = { inspect, format, formatAll };
