// Deep equality, for node:assert and node:util.

/** @param {unknown} a @param {unknown} b */
// eslint-disable-next-line eqeqeq -- This is the definition of assert.equal.
const isLooselyEqual = (a, b) => a == b || Object.is(a, b);

/** @param {any} a @param {any} b @param {boolean} isStrict @param {unknown[][]} ancestors The pairs being compared. @returns {boolean} */
function isDeepEqual(a, b, isStrict, ancestors = []) {
  if (!a || !b || typeof a !== "object" || typeof b !== "object") return isStrict ? Object.is(a, b) : isLooselyEqual(a, b);
  if (a === b || ancestors.some((pair) => pair[0] === a && pair[1] === b)) return true;
  const tag = Object.prototype.toString.call(a);
  if (tag !== Object.prototype.toString.call(b) || (isStrict && Object.getPrototypeOf(a) !== Object.getPrototypeOf(b)))
    return false;
  const path = [...ancestors, [a, b]];
  /** @param {unknown} x @param {unknown} y */
  const isEqual = (x, y) => isDeepEqual(x, y, isStrict, path);
  if (Array.isArray(a) && a.length !== b.length) return false;
  if (/Date|Number|Boolean/.test(tag) && !Object.is(+a, +b)) return false;
  if (/RegExp|Error/.test(tag) && String(a) !== String(b)) return false;
  if ((a instanceof Set || a instanceof Map) && !haveEqualEntries(a, b, isEqual)) return false;
  const keys = Object.keys(a);
  return keys.length === Object.keys(b).length && keys.every((key) => Object.hasOwn(b, key) && isEqual(a[key], b[key]));
}

/** @template {Set<unknown> | Map<unknown, unknown>} T @param {T} a @param {T} b @param {(x: unknown, y: unknown) => boolean} isEqual */
function haveEqualEntries(a, b, isEqual) {
  if (a.size !== b.size) return false;
  const unmatched = new Map(b.entries());
  return [...a.entries()].every(([key, value]) => {
    if (unmatched.has(key) && isEqual(value, unmatched.get(key))) return unmatched.delete(key);
    const match = [...unmatched].find((entry) => isEqual(key, entry[0]) && isEqual(value, entry[1]));
    return match && unmatched.delete(match[0]);
  });
}

module.exports = { isLooselyEqual, isDeepEqual };
