// Measures the code workspace at 1440×900: the time from an edit to a running cluster, and the speed, the seeks and the
// memory of a broadcast on 25 nodes at 100 operations per second.
// The program sends batches, unless the argument names another.
//
//   make bench ONLY=coding
//   node tools/bench/coding.mjs tests/code/course/write-broadcast-partitions/reference.js

/* global wasm_bindgen */

import { readFileSync } from "node:fs";
import { DIST, launch, visit } from "../../tests/browser/harness.mjs";
import { serve } from "../server.mjs";

const EDITS = 9;
const SEEKS = 41;
const LOAD_SECONDS = 20;
const PROGRAM = readFileSync(process.argv[2] ?? new URL("../../tests/code/course/write-efficient-broadcast/reference.js", import.meta.url), "utf8");
const BROADCAST = {
  name: "large-broadcast",
  title: "Large broadcast",
  summary: "A broadcast on 25 nodes.",
  duration: "36s",
  layout: "ring",
  groups: [
    { name: "nodes", prefix: "n", kind: "program", count: 25 },
    { name: "clients", kind: "workload", config: { workload: "broadcast", rate: 100, time_limit: `${LOAD_SECONDS}s` } },
  ],
  links: [
    { between: ["nodes", "nodes"], delay: { constant: "100ms" } },
    { between: ["clients", "nodes"], delay: { constant: "0ms" } },
  ],
  checks: ["no-program-errors", "valid-replies", "no-lost-values"],
  code: { files: { "main.js": PROGRAM } },
};

/**
 * In the page: the milliseconds from a press of Run until the clock advances, which it does once every node has started.
 * @returns {Promise<number>}
 */
async function timeRun() {
  const start = performance.now();
  document.getElementById("run-code")?.click();
  do await new Promise(requestAnimationFrame);
  while (JSON.parse(wasm_bindgen.figure("state", "")).at === 0);
  return performance.now() - start;
}

/**
 * In the page: the milliseconds that a seek takes, with the frames between its slices.
 * @param {number} ms the destination
 */
async function timeSeek(ms) {
  const start = performance.now();
  wasm_bindgen.figure("seek", `${ms}ms`);
  while (Math.round(JSON.parse(wasm_bindgen.figure("state", "")).at * 1000) !== ms) await new Promise(requestAnimationFrame);
  return performance.now() - start;
}

/** In the page, before it loads: notes each wasm memory whose buffer is read, without keeping it alive. */
function watchMemories() {
  const { prototype } = WebAssembly.Memory;
  const getBuffer = Object.getOwnPropertyDescriptor(prototype, "buffer")?.get;
  const seen = new WeakSet();
  /** @type {WeakRef<WebAssembly.Memory>[]} */
  const all = [];
  Object.defineProperty(prototype, "buffer", {
    get() {
      if (!seen.has(this)) {
        seen.add(this);
        all.push(new WeakRef(this));
      }
      return getBuffer?.call(this);
    },
  });
  const wasmMegabytes = () => all.flatMap((memory) => memory.deref() ?? []).map(({ buffer }) => buffer.byteLength / 1e6);
  Object.assign(window, { wasmMegabytes });
}

/** @param {number[]} times */
const summary = (times) => `median ${times.toSorted((a, b) => a - b)[times.length >> 1].toFixed(0)} ms, max ${Math.max(...times).toFixed(0)} ms`;

const [host, browser] = [await serve({ root: DIST }), await launch()];
const { page } = await visit(browser, "about:blank", { width: 1440, height: 900 });
page.setDefaultTimeout(600_000);
await page.addInitScript(watchMemories);
await page.goto(`${host.url}/#1.write-broadcast-partitions`);

async function timeEdits() {
  const times = [];
  for (let edit = 0; edit < EDITS; edit++) {
    await page.locator(".cm-content").press("Enter");
    times.push(await page.evaluate(timeRun));
  }
  return summary(times);
}

/** Returns the sizes of the page's live wasm memories in MB. */
async function memories() {
  await (await page.context().newCDPSession(page)).send("HeapProfiler.collectGarbage");
  return /** @type {number[]} */ (await page.evaluate("wasmMegabytes()"));
}

console.log(`| Measure | Result |\n|---|---:|\n| Edit to running cluster, 5 nodes | ${await timeEdits()} |`);
await page.locator(".stage canvas").evaluate((/** @type {Element} */ canvas, /** @type {string} */ json) => {
  const dataTransfer = new DataTransfer();
  dataTransfer.items.add(new File([json], "broadcast.json"));
  canvas.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true, cancelable: true }));
}, JSON.stringify(BROADCAST));
await page.getByText(BROADCAST.summary).waitFor();
console.log(`| Edit to running cluster, 25 nodes | ${await timeEdits()} |`);

await page.locator("#play[aria-label=Pause]").click();
await page.locator("#speed").selectOption("10×");
const start = performance.now();
await page.evaluate(timeRun);
await page.waitForFunction((/** @type {number} */ end) => JSON.parse(wasm_bindgen.figure("state", "")).at >= end, LOAD_SECONDS);
console.log(`| Playing ${LOAD_SECONDS} s of load on 25 nodes | ${((LOAD_SECONDS * 1000) / (performance.now() - start)).toFixed(2)} × real time |`);
await page.getByText("All goals hold in this run.").waitFor();

const seeks = [];
for (let left = SEEKS; left > 0; left--) seeks.push(await page.evaluate(timeSeek, Math.round((LOAD_SECONDS * 1000 * left) / SEEKS)));
console.log(`| Seek back | ${summary(seeks)} |`);
const [largest, ...others] = (await memories()).sort((a, b) => b - a);
const rest = others.reduce((sum, size) => sum + size, 0);
console.log(`| Wasm memory | ${largest.toFixed(0)} MB in the largest instance, ${rest.toFixed(0)} MB in ${others.length} others |`);
await browser.close();
await host.close();
