// Measures a first visit on a slow connection: the time until the scenario's picture appears, until it moves, until its
// question can be answered and until Kill takes effect, and the longest main-thread task in between.
//
//   make bench ONLY=loading BESIDE=other/dist ROUNDS=3
//
// The builds take turns, so that other load on the machine affects them equally.

import { launch, visit } from "../../tests/browser/harness.mjs";
import { serve } from "../server.mjs";

const ROUNDS = Number(process.env.ROUNDS || 3);
const BYTES_PER_SECOND = 1_600_000 / 8;
const NETWORK = { offline: false, latency: 150, downloadThroughput: BYTES_PER_SECOND, uploadThroughput: BYTES_PER_SECOND };
const TIMEOUT_MS = 120_000;

/** @typedef {{ name: string, fragment: string, victim: string, embed?: boolean }} Visit */
/** @type {Visit[]} */
const VISITS = [
  { name: "opening page", fragment: "", victim: "server-1" },
  { name: "scenario", fragment: "#1.raft", victim: "server-1" },
  { name: "link", fragment: "#1~raft.kill~server-2~2s.at~4s.end", victim: "server-1" },
  { name: "embed", fragment: "#1.raft", victim: "server-1", embed: true },
];

/** Runs in the page. Returns the time if a poster or the running app is visible. */
function pictureTime() {
  const figure = document.querySelector("faultline-figure")?.shadowRoot;
  const poster = figure ? figure.querySelector("img") : document.querySelector("#boot img");
  const loaded = poster instanceof HTMLImageElement && poster.complete && poster.naturalWidth > 0;
  return (loaded || document.querySelector(".stage canvas") !== null) && performance.now();
}

/** Runs in the page. Returns the time if an animated poster or the running app is visible. */
function motionTime() {
  const figure = document.querySelector("faultline-figure")?.shadowRoot;
  const poster = (figure ?? document).querySelector('img[src*="motion/"]');
  const loaded = poster instanceof HTMLImageElement && poster.complete && poster.naturalWidth > 0;
  return (loaded || (figure ?? document).querySelector("iframe.runs, .stage canvas") !== null) && performance.now();
}

/** Runs in the page. Returns the time if a step's answers can be chosen. */
function questionTime() {
  return document.querySelector("button.answer") !== null && performance.now();
}

/**
 * Runs in the page. Returns the accessible button whose name starts with `prefix`, such as "server-1, up".
 * @param {string} prefix
 */
function findButton(prefix) {
  return [...document.querySelectorAll("button")].find((button) => (button.ariaLabel ?? button.textContent)?.startsWith(prefix));
}

/** Runs in the page, before its scripts. */
function recordLongestTask() {
  let longest = 0;
  new PerformanceObserver((list) => {
    longest = Math.max(longest, ...list.getEntries().map((task) => task.duration));
    document.documentElement.dataset.longestTask = String(longest);
  }).observe({ type: "longtask" });
}

/**
 * Returns the times in milliseconds: first picture, first motion, first question, Kill, longest task.
 * @param {string} appUrl
 * @param {Visit} scenario
 * @returns {Promise<number[]>}
 */
async function measure(appUrl, { fragment, victim, embed }) {
  // Another port of the same host shares the page's process, and with it the throttling.
  const figure = `<script src="${appUrl}/embed.js" async></script><faultline-figure src="${appUrl}/${fragment}"></faultline-figure>`;
  const blog = await serve({ pages: { "/": `<!doctype html><title>Blog</title>${figure}` } });
  const { page } = await visit(browser, "about:blank", { firstVisit: !fragment });
  page.setDefaultTimeout(TIMEOUT_MS);
  await page.addInitScript(recordLongestTask);
  const devtools = await page.context().newCDPSession(page);
  await devtools.send("Network.enable");
  await devtools.send("Network.emulateNetworkConditions", NETWORK);

  await page.goto(embed ? blog.url : `${appUrl}/${fragment}`, { waitUntil: "commit" });
  // Only the opening page is a first visit, with a lesson.
  const asking = fragment ? undefined : page.waitForFunction(questionTime);
  const picture = await (await page.waitForFunction(pictureTime)).jsonValue();
  const motion = await (await page.waitForFunction(motionTime)).jsonValue();
  const question = Number(await (await asking)?.jsonValue());
  if (embed) {
    const act = (/** @type {{ act(action: string): Promise<unknown> }} */ element, /** @type {string} */ action) => element.act(action);
    await page.locator("faultline-figure").evaluate(act, `kill ${victim}`);
  } else {
    await (await page.waitForFunction(findButton, `${victim}, `)).focus();
    await page.keyboard.press("k");
    await page.waitForFunction(findButton, `${victim}, crashed`);
  }
  const rest = await page.evaluate(() => [performance.now(), Number(document.documentElement.dataset.longestTask ?? 0)]);
  await page.context().close();
  await blog.close();
  return [picture, motion, question, ...rest];
}

/** @param {number[]} values */
const median = (values) => values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)];

const browser = await launch();
const builds = [];
for (const root of process.argv.slice(2)) {
  const host = await serve({ root, gzip: true });
  // An unthrottled visit makes the server compress its files before anything is timed.
  const { page } = await visit(browser, `${host.url}/#1.raft`);
  await page.waitForFunction(findButton, "server-1, ");
  await page.context().close();
  builds.push({ root, host });
}

console.log(`\nFirst visit at 1.6 Mbit/s and 150 ms, in seconds (median of ${ROUNDS})`);
console.log(`${"".padEnd(16)}first picture  first motion      question    Kill works  longest task`);
for (const scenario of VISITS) {
  /** @type {number[][][]} */
  const samples = builds.map(() => []);
  for (let round = 0; round < ROUNDS; round++) {
    for (const [index, { host }] of builds.entries()) samples[index].push(await measure(host.url, scenario));
  }
  for (const [index, { root }] of builds.entries()) {
    const seconds = [0, 1, 2, 3, 4].map((column) => median(samples[index].map((sample) => sample[column])) / 1000);
    console.log(`  ${scenario.name.padEnd(13)}${seconds.map((value) => (Number.isNaN(value) ? "" : value.toFixed(2)).padStart(14)).join("")}  ${root}`);
  }
}
await browser.close();
await Promise.all(builds.map(({ host }) => host.close()));
