// Measures how soon an action of Play is painted, the frame rate while its answer is computed, and how soon a remedy or a goal's verdict comes.
//
//   make bench ONLY=playing

import { execFileSync } from "node:child_process";
import { click, clock, clockPasses } from "../../tests/browser/gestures.mjs";
import { DIST, launch, started, visit } from "../../tests/browser/harness.mjs";
import { frameIntervals } from "./frames.mjs";
import { serve } from "../server.mjs";

/** Each scenario with the node that is killed, and the words of a link that opens it while it is overloaded. */
const CASES = [["balancing", "server-2"], ["chat", "server-1"], ["raft", "server-5"], ["consistent-hashing", "cache-1"], ["outage-facebook", "cache-1"], ["outage-dynamodb", "storage-1", "at~45s.play."]];
const FRAMES = 300;

/**
 * Runs in the page. Resolves to the milliseconds from a click to the end of the next frame, which paints its effect.
 * @param {HTMLElement} button
 * @returns {Promise<number>}
 */
function timeClick(button) {
  const start = performance.now();
  button.click();
  return new Promise((resolve) => requestAnimationFrame(() => setTimeout(() => resolve(performance.now() - start))));
}

const [host, browser] = [await serve({ root: DIST }), await launch()];
console.log("| Scenario | Action painted, ms | Frames per second | Longest frame, ms |\n|---|---:|---:|---:|");
for (const [name, node, words = ""] of CASES) {
  const { page } = await visit(browser, `${host.url}/#1~${name}.${words}view~${words ? "play" : "playground"}.end`, { width: 1440, height: 900 });
  await started(page);
  await page.locator(".health b").first().waitFor();
  await clockPasses(page, words ? 46 : 1.6);
  await click(page, node);
  /** @type {number} */
  const delay = await page.getByRole("button", { name: "Kill", exact: true }).evaluate(timeClick);
  /** @type {number[]} */
  const intervals = await page.evaluate(frameIntervals, FRAMES);
  const rate = (1000 * FRAMES) / intervals.reduce((sum, interval) => sum + interval);
  console.log(`| ${name} | ${delay.toFixed(0)} | ${rate.toFixed(0)} | ${Math.max(...intervals).toFixed(0)} |`);
  await page.context().close();
}

const design = "flowchart LR; users((Users)) --> lb[Load balancer] --> api[API x3]; api --> cache[(Redis)] & db[(Postgres)] & jobs[[Queue]]; jobs --> worker[Worker x4]";
const fragment = execFileSync("cargo", ["run", "--quiet", "--", "link", "-", "--set", "users.rate=100"], { input: design, encoding: "utf8" }).trim();
const { page } = await visit(browser, `${host.url}/?embed=1&mode=play#${fragment.split("#").pop()}`, { width: 1440, height: 900 });
await started(page);
await clockPasses(page, 10);
await click(page, "Postgres");
await page.getByRole("button", { name: "Kill", exact: true }).click();
const [killedAt, simulated] = [performance.now(), await clock(page)];
await page.locator(".remedies button").first().waitFor();
const waited = (performance.now() - killedAt) / 1000;
console.log(`\nThe first remedy for 7 groups took ${waited.toFixed(1)} s, in which ${((await clock(page)) - simulated).toFixed(1)} s played.`);
await page.context().close();

const parts = "server~bigger-machine server~bigger-machine server~balancer server~replica database~cache database~queue database~replica balancer~replica cache~replica queue~replica server~zone worker~replica worker~replica";
const actions = parts.split(" ").map((part) => `set~${part.replace("~", "~add~")}~1s.`).join("");
for (const goal of [6, 7]) {
  const { page: grown } = await visit(browser, `${host.url}/#1~grow.${actions}set~users~goal~${goal}~2s.at~3s.play.view~playground.end`, { width: 1440, height: 900 });
  await grown.getByRole("button", { name: "Add a part at server" }).click();
  const addedAt = performance.now();
  /** @type {number} */
  const delay = await grown.getByRole("button", { name: "One more server" }).evaluate(timeClick);
  const verdict = grown.getByText("at a cost of 28").waitFor().then(() => (performance.now() - addedAt) / 1000);
  /** @type {number[]} */
  const intervals = await grown.evaluate(frameIntervals, FRAMES);
  const rate = (1000 * FRAMES) / intervals.reduce((sum, interval) => sum + interval);
  console.log(`Goal ${goal} of grow: a part is painted in ${delay.toFixed(0)} ms, the verdict takes ${(await verdict).toFixed(1)} s, at ${rate.toFixed(0)} fps.`);
  await grown.context().close();
}
await browser.close();
await host.close();
