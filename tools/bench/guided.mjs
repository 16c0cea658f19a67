// Measures guided mode at 1440×900: the time to enter each step of each lesson, and the frame rate of each first experiment.
//
//   make bench ONLY=guided

import { DIST, launch, started, visit } from "../../tests/browser/harness.mjs";
import { lessonNames as names } from "../../tests/browser/lesson-names.mjs";
import { frameIntervals } from "./frames.mjs";
import { serve } from "../server.mjs";

const FRAMES = 40;

/**
 * Runs in the page. Chooses every step in turn, ending with the first.
 * @returns {Promise<number[]>} the milliseconds from each choice until the frame that shows it has been painted
 */
async function enterSteps() {
  const picker = () => /** @type {HTMLSelectElement} */ (document.querySelector(".step-picker select"));
  const times = [];
  for (let index = picker().length - 1; index >= 0; index -= 1) {
    const start = performance.now();
    picker().selectedIndex = index;
    picker().dispatchEvent(new Event("change", { bubbles: true }));
    await new Promise((painted) => requestAnimationFrame(() => setTimeout(painted)));
    times.push(performance.now() - start);
  }
  return times;
}

/** @type {(values: number[], share: number) => number} */
const quantile = (values, share) => values.toSorted((a, b) => a - b)[Math.round(share * (values.length - 1))];

const [host, browser] = [await serve({ root: DIST }), await launch()];
const { page } = await visit(browser, host.url, { width: 1440, height: 900, firstVisit: true });
await started(page);
/** @type {number[]} */
const entries = [];
/** @type {Map<string, number>} */
const rates = new Map();
for (const name of names) {
  await page.goto(`${host.url}/#1.${name}`);
  await page.evaluate(frameIntervals, 3);
  entries.push(...(await page.evaluate(enterSteps)));
  await page.locator("button.act").click();
  await page.evaluate(frameIntervals, 5);
  /** @type {number[]} */
  const intervals = await page.evaluate(frameIntervals, FRAMES);
  rates.set(name, (1000 * FRAMES) / intervals.reduce((sum, interval) => sum + interval));
}
const [median, p95, max] = [0.5, 0.95, 1].map((share) => quantile(entries, share).toFixed(0));
console.log(`Entering ${entries.length} steps: median ${median} ms, p95 ${p95} ms, max ${max} ms`);
const slow = [...rates].filter(([, rate]) => rate < 57).map(([name, rate]) => `${name} ${rate.toFixed(0)}`);
console.log(`Frames per second: median ${quantile([...rates.values()], 0.5).toFixed(0)}; below 57: ${slow.join(", ") || "none"}`);
await browser.close();
await host.close();
