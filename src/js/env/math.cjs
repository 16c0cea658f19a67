// The functions of `Math` whose last bits depend on the C library. The simulator supplies six, and the rest follow from those.

const host = require("./host.cjs");

const { abs, round, sign, sqrt, LN2, LN10 } = Math;
/** Beyond this, x * x + 1 equals x * x. */
const LARGE = 1e9;

/** @typedef {(...values: number[]) => number} MathFunction */

/** @type {MathFunction[]} */
const [exp, log, power, sin, cos, atan2] = [0, 1, 2, 3, 4, 5].map((index) => (x, y) => host.math(index, +x, +y));

/** Unlike in C, 1 to an infinite or undefined power is undefined. @type {MathFunction} */
const pow = (x, y) => (abs(x) === 1 && !isFinite(y) ? NaN : power(x, y));

/** Kahan's formula, which cancels the rounding error of 1 + x. @type {MathFunction} */
const log1p = (x) => (1 + +x === 1 || +x === Infinity ? +x : log(1 + +x) * (x / (1 + +x - 1)));

/** @type {MathFunction} */
function expm1(x) {
  const y = exp(x);
  return y === 1 ? +x : abs(x) > 1 ? y - 1 : ((y - 1) * x) / log(y);
}

/** Returns the integer next to an estimate if that is the exact result. @param {number} estimate @param {(n: number) => boolean} isExact */
const snap = (estimate, isExact) => (isExact(round(estimate)) ? round(estimate) : estimate);

/** @type {MathFunction} */
function cbrt(x) {
  const y = sign(x) * power(abs(x), 1 / 3);
  return y === 0 || !isFinite(y) ? y : snap(y - (y - x / (y * y)) / 3, (n) => n * n * n === +x);
}

/** @type {MathFunction} */
function hypot(...values) {
  const sizes = values.map(abs);
  if (sizes.includes(Infinity)) return Infinity;
  // Scaling by a power of two avoids overflow, and is exact.
  const scale = power(2, Math.floor(log(Math.max(0, ...sizes)) / LN2));
  return scale && scale * sqrt(sizes.reduce((sum, size) => sum + (size / scale) * (size / scale), 0));
}

/** @type {Record<string, MathFunction>} */
const functions = {
  ...{ exp, log, pow, sin, cos, atan2, log1p, expm1, cbrt, hypot },
  log2: (x) => snap(log(x) / LN2, (n) => power(2, n) === +x),
  log10: (x) => snap(log(x) / LN10, (n) => Number(`1e${n}`) === +x),
  tan: (x) => sin(x) / cos(x),
  atan: (x) => atan2(x, 1),
  asin: (x) => atan2(x, sqrt((1 - x) * (1 + +x))),
  acos: (x) => atan2(sqrt((1 - x) * (1 + +x)), x),
  sinh: (x) => (expm1(x) - expm1(-x)) / 2,
  cosh: (x) => (exp(x) + exp(-x)) / 2,
  tanh: (x) => (sign(x) * -expm1(-2 * abs(x))) / (expm1(-2 * abs(x)) + 2),
  asinh: (x) => sign(x) * (abs(x) > LARGE ? log(abs(x)) + LN2 : log1p(abs(x) + (x * x) / (1 + sqrt(1 + x * x)))),
  acosh: (x) => (x > LARGE ? log(x) + LN2 : log1p(x - 1 + sqrt(x - 1) * sqrt(+x + 1))),
  atanh: (x) => (log1p(x) - log1p(-x)) / 2,
};

module.exports = functions;
