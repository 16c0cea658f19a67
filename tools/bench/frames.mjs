// Frame timing, for the benchmarks.

/**
 * Runs in the page.
 * @param {number} count
 * @returns {Promise<number[]>} the intervals between the next frames, in milliseconds
 */
export async function frameIntervals(count) {
  /** @type {number[]} */
  const times = [];
  while (times.length <= count) times.push(await new Promise(requestAnimationFrame));
  return times.slice(1).map((time, index) => time - times[index]);
}
