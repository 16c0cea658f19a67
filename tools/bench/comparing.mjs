// Measures the frame rate of a comparison: two canvases, two charts and the table, at 1440×900. Then measures
// whether a large design plays in real time.
//
//   make bench ONLY=comparing

import { showsScenario } from "../../tests/browser/frame.mjs";
import { DIST, launch, started, visit } from "../../tests/browser/harness.mjs";
import { frameIntervals } from "./frames.mjs";
import { largeDesign } from "./large-design.mjs";
import { serve } from "../server.mjs";

const SCENARIOS = ["chat", "raft", "balancing", "outage-dynamodb", "outage-facebook", "outage-ebs"];
const FRAMES = 180;

const [host, browser] = [await serve({ root: DIST }), await launch()];
console.log("| Scenario | Frames per second | p95 interval |\n|---|---:|---:|");
for (const name of SCENARIOS) {
  const { page } = await visit(browser, `${host.url}/#1~${name}.at~40s.compare.seed~99.end`, { width: 1440, height: 900 });
  await started(page);
  await page.locator("#clock", { hasText: "40.000" }).waitFor();
  await page.locator("#play[aria-label=Play]").click();
  await page.evaluate(frameIntervals, 20);
  /** @type {number[]} */
  const intervals = await page.evaluate(frameIntervals, FRAMES);
  const rate = (1000 * FRAMES) / intervals.reduce((sum, interval) => sum + interval);
  const p95 = intervals.sort((a, b) => a - b)[Math.floor(0.95 * FRAMES)];
  console.log(`| ${name} | ${rate.toFixed(1)} | ${p95.toFixed(1)} ms |`);
  await page.context().close();
}

const { page } = await visit(browser, host.url, { width: 1440, height: 900 });
await started(page);
await page.locator(".stage canvas").evaluate((/** @type {Element} */ canvas, /** @type {string} */ json) => {
  const dataTransfer = new DataTransfer();
  dataTransfer.items.add(new File([json], "large.json"));
  canvas.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true, cancelable: true }));
}, JSON.stringify(largeDesign()));
await showsScenario(page, largeDesign().title);
await page.evaluate(frameIntervals, FRAMES);
const clock = async () => parseFloat(await page.locator("#clock").innerText());
const start = await clock();
/** @type {number[]} */
const intervals = await page.evaluate(frameIntervals, 4 * FRAMES);
const seconds = intervals.reduce((sum, interval) => sum + interval) / 1000;
const speed = ((await clock()) - start) / seconds;
console.log(`\n30 components at 5,000 requests per second: ${speed.toFixed(2)} × real time, ${(intervals.length / seconds).toFixed(1)} fps`);
await browser.close();
await host.close();
