// How long a seek takes in the page that people download, a part of `make bench`. The job is that of benches/engine.rs, ten
// minutes of a busy chat service.
//
//   make seeks           BESIDE=another/dist
//
// Several builds make each seek one after another, so that what else the machine does falls on all.

import { execFileSync } from "node:child_process";
import { launch, started, visit } from "../tests/browser/harness.mjs";
import { serve } from "./server.mjs";

const builds = process.argv.slice(2);
const SECONDS = 600;
const SEEKS = 300;
const ROUNDS = 3;
const PEOPLE = 77;

const [program, ...prefix] = process.env.FAULTLINE ? [process.env.FAULTLINE] : ["cargo", "run", "--quiet", "--"];
const faultline = (words, input) => execFileSync(program, [...prefix, ...words], { input, encoding: "utf8" }).trim();
const chat = JSON.parse(faultline(["convert", "static/scenarios/chat.toml"]));
chat.groups.find((group) => group.kind === "client").count = PEOPLE;
const link = faultline(["link", "-"], JSON.stringify({ ...chat, length: `${SECONDS}s` }));

/** In the page: milliseconds until the run stands at an instant. A long way is gone in parts, so it is asked for again. */
function seek(ms) {
  const start = performance.now();
  for (let before, at; at !== ms; before = at) {
    at = Math.round(JSON.parse(wasm_bindgen.figure("seek", `${ms}ms`)).at * 1000);
    if (at === before) throw new Error(`the way to ${ms} ms ends at ${at}`);
  }
  return performance.now() - start;
}

const browser = await launch();
const runs = [];
for (const root of builds) {
  const host = await serve({ root });
  const { page } = await visit(browser, `${host.url}/?embed=1&autoplay=0#${link}`, { width: 700, height: 480 });
  await started(page);
  runs.push({ root, host, page, first: await page.evaluate(seek, SECONDS * 1000), took: [] });
}
for (let time = 1; time <= ROUNDS * SEEKS; time++) {
  // The golden ratio strews them evenly, the same ones each time.
  const ms = Math.round((((time % SEEKS) * 0.618033988749895) % 1) * SECONDS * 1000);
  for (const { page, took } of runs) {
    took.push(await page.evaluate(seek, ms));
    await page.evaluate(() => new Promise((painted) => requestAnimationFrame(() => requestAnimationFrame(painted))));
  }
}
await browser.close();

const quantile = (values, share) => values.toSorted((a, b) => a - b)[Math.floor(share * (values.length - 1))];
console.log("\nSeeks in the page, in Chromium, by the clock on the wall");
for (const { root, host, first, took } of runs) {
  await host.close();
  const [median, p99, worst] = [0.5, 0.99, 1].map((share) => quantile(took, share).toFixed(1));
  const usual = took.slice(0, SEEKS).map((_, seek) => quantile(took.filter((_, place) => place % SEEKS === seek), 0.5));
  console.log(`  ${root}: median ${median} ms, p99 ${p99} ms, worst ${worst} ms; the first way to the end ${(first / 1000).toFixed(1)} s`);
  console.log(`    the worst instant in the median of ${ROUNDS} rounds ${quantile(usual, 1).toFixed(1)} ms`);
}
