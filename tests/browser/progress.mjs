// @ts-nocheck
// Waits for a simulation for as long as it advances, so that a slow machine only makes a test slower.

/** One status, such as "Testing fixes…", can cover dozens of runs. */
const MAX_STALL_MS = 120_000;

/** Runs in the page. The clock is left out, because it advances forever during playback. */
function readProgress() {
  const indicators = document.querySelectorAll(".journey progress, .seeds-note, .dialog label:has(progress)");
  return [...indicators].map((indicator) => indicator.value ?? indicator.textContent).join("|");
}

/**
 * Extends a wait while a seek, a comparison or a report makes progress. Otherwise it fails with the wait's own error.
 * @param {import("playwright-core").Page | import("playwright-core").Frame} page
 * @param {(options: { timeout: number }) => Promise<unknown>} wait
 */
export async function whileProgressing(page, wait) {
  const seen = new Set([await page.evaluate(readProgress)]);
  for (;;) {
    try {
      return await wait({ timeout: MAX_STALL_MS });
    } catch (error) {
      if (error.name !== "TimeoutError") throw error;
      const progress = await page.evaluate(readProgress);
      if (seen.has(progress)) throw error;
      seen.add(progress);
    }
  }
}

/**
 * Waits for an element that appears once the page has simulated enough.
 * @param {import("playwright-core").Locator} target in the top frame
 */
export const computed = (target) => whileProgressing(target.page(), (options) => target.waitFor(options));

/**
 * Waits until a seek has ended, with the clock at about `second` or later.
 * @param {import("playwright-core").Page | import("playwright-core").Frame} page
 * @param {number} second
 */
export function seekEnded(page, second) {
  const hasEnded = (goal) => !document.querySelector(".journey") && parseFloat(document.querySelector("#clock")?.textContent) > goal - 0.5;
  return whileProgressing(page, (options) => page.waitForFunction(hasEnded, second, options));
}
