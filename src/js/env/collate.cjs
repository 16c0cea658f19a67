// String.prototype.localeCompare, with the root collation of Unicode for ASCII and accented Latin letters.

/** In ascending order, before the digits and the letters. */
const SYMBOLS = "\t\n\v\f\r _-,;:!?.'\"()[]{}@*/\\&#%`^+<=>|~$";
const MARKS = /[\u0300-\u036f]/g;

/** @type {(a: any, b: any) => number} */
const order = (a, b) => (a < b ? -1 : a > b ? 1 : 0);

/** @type {(a: string, b: string) => number} Compares two characters, or runs of digits, regardless of accents and case. */
function compareBases(a, b) {
  if (/^\d/.test(a) && /^\d/.test(b)) return order(BigInt(a), BigInt(b));
  const rank = (/** @type {string} */ unit) => (SYMBOLS.includes(unit) ? SYMBOLS.indexOf(unit) - SYMBOLS.length : unit.codePointAt(0));
  return order(rank(a.replace(MARKS, "").toLowerCase()), rank(b.replace(MARKS, "").toLowerCase()));
}

/** @type {(a: string, b: string) => number} */
const compareAccents = (a, b) => order(a.match(MARKS)?.join("") ?? "", b.match(MARKS)?.join("") ?? "");
/** @type {(a: string, b: string) => number} */
const compareCases = (a, b) => order(a !== a.toLowerCase(), b !== b.toLowerCase());

/** @type {Record<string, (typeof compareCases)[]>} The differences that count after the base letters. */
const LEVELS = { base: [], accent: [compareAccents], case: [compareCases], variant: [compareAccents, compareCases] };

/** @this {unknown} @param {unknown} other @param {unknown} [_locales] @param {{ numeric?: boolean, sensitivity?: string }} [options] */
function localeCompare(other, _locales, options) {
  const { numeric = false, sensitivity = "variant" } = options ?? {};
  const unit = numeric ? /\d+|[^][\u0300-\u036f]*/gu : /[^][\u0300-\u036f]*/gu;
  const [left, right] = [this, other].map((text) => /** @type {string[]} */ (String(text).normalize("NFD").match(unit) ?? []));
  for (const compare of [compareBases, ...LEVELS[sensitivity]]) {
    for (let index = 0; index < Math.min(left.length, right.length); index++) {
      const result = compare(left[index], right[index]);
      if (result !== 0) return result;
    }
    if (left.length !== right.length) return order(left.length, right.length);
  }
  return 0;
}

module.exports = { localeCompare };
