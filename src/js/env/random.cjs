// The node's random numbers, from the generator sfc32.

const WARM_UP_ROUNDS = 12;
let [a, b, c, counter] = [0, 0, 0, 1];

function next32() {
  const result = (a + b + counter++) | 0;
  a = b ^ (b >>> 9);
  b = (c + (c << 3)) | 0;
  c = (((c << 21) | (c >>> 11)) + result) | 0;
  return result >>> 0;
}

/** @param {number} high @param {number} low */
function seed(high, low) {
  [b, c] = [low | 0, high | 0];
  for (let round = 0; round < WARM_UP_ROUNDS; round++) next32();
}

/** Returns 53 random bits as a number in [0, 1). */
const random = () => ((next32() >>> 11) * 0x1_0000_0000 + next32()) / 0x20_0000_0000_0000;

module.exports = { seed, next32, random };
