// node:util.

const { TextDecoder, TextEncoder } = require("./buffer.cjs");
const { format, inspect } = require("./inspect.cjs");
const { withUnsupported } = require("./unsupported.cjs");

/** @param {Function} original */
function promisify(original) {
  /** @this {unknown} @param {unknown[]} args */
  function promisified(...args) {
    return new Promise((resolve, reject) => {
      original.call(this, ...args, (/** @type {unknown} */ error, /** @type {unknown} */ value) =>
        error ? reject(error) : resolve(value),
      );
    });
  }
  return Reflect.get(original, promisify.custom) ?? promisified;
}
promisify.custom = Symbol.for("nodejs.util.promisify.custom");

module.exports = withUnsupported("util", "callbackify formatWithOptions parseArgs styleText", {
  format,
  inspect,
  promisify,
  TextDecoder,
  TextEncoder,
  /** @param {unknown} a @param {unknown} b */
  isDeepStrictEqual: (a, b) => require("./equal.cjs").isDeepEqual(a, b, true),
  /** @param {Function} child @param {Function} parent */
  inherits: (child, parent) => void Object.setPrototypeOf(child.prototype, parent.prototype),
  /** @param {Function} original */
  deprecate: (original) => original,
  debuglog: () => () => {},
});
