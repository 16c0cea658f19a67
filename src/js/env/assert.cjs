// node:assert and node:assert/strict.

const { isDeepEqual, isLooselyEqual } = require("./equal.cjs");
const { inspect } = require("./inspect.cjs");
const { withUnsupported } = require("./unsupported.cjs");

/** @typedef {string | Error} Message */

class AssertionError extends Error {
  code = "ERR_ASSERTION";

  /** @param {{ message?: string }} options */
  constructor({ message }) {
    super(message);
  }
}
AssertionError.prototype.name = "AssertionError";

/** @param {Message} message */
function fail(message = "Failed") {
  throw message instanceof Error ? message : new AssertionError({ message });
}

/** @param {unknown} value @param {Message} [message] */
function ok(value, message) {
  if (!value) fail(message ?? `Expected a truthy value, not ${inspect(value)}`);
}

/** Returns an assertion and its opposite. @param {string} verb @param {(actual: any, expected: any) => boolean} test */
const comparisons = (verb, test) =>
  [true, false].map(
    (outcome) => (/** @type {unknown} */ actual, /** @type {unknown} */ expected, /** @type {Message=} */ message) => {
      if (test(actual, expected) !== outcome)
        fail(message ?? `Expected ${inspect(actual)} ${outcome ? "to" : "not to"} ${verb} ${inspect(expected)}`);
    },
  );

const [equal, notEqual] = comparisons("equal", isLooselyEqual);
const [strictEqual, notStrictEqual] = comparisons("be", Object.is);
const [deepEqual, notDeepEqual] = comparisons("equal", (a, b) => isDeepEqual(a, b, false));
const [deepStrictEqual, notDeepStrictEqual] = comparisons("equal", (a, b) => isDeepEqual(a, b, true));
const [match, doesNotMatch] = comparisons("match", (text, pattern) => pattern.test(text));

/** @param {any} error */
const ifError = (error) => ok(error === undefined || error === null, error);

const common = {
  AssertionError,
  fail,
  ok,
  ifError,
  match,
  doesNotMatch,
  strictEqual,
  notStrictEqual,
  deepStrictEqual,
  notDeepStrictEqual,
};
withUnsupported("assert", "throws doesNotThrow rejects doesNotReject", common);
const strict = Object.assign(ok.bind(null), common, {
  equal: strictEqual,
  notEqual: notStrictEqual,
  deepEqual: deepStrictEqual,
  notDeepEqual: notDeepStrictEqual,
});
const loose = Object.assign(ok.bind(null), common, { equal, notEqual, deepEqual, notDeepEqual, strict });

module.exports = { loose, strict: Object.assign(strict, { strict }) };
