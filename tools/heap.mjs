// What the page keeps in memory over hours of simulated time, run as fast as it goes, and a thousand seeks:
//
//   make heap            HOURS=8 SEEKS=1000 LINK='#1~raft.end'
//
// A line at each tenth of the way. At first keyframes fill their budget (MAX_SNAPSHOT_BYTES in src/timeline/snapshots.rs), which takes the
// opening scenario about three hours; then it is to be flat: it ends with 1 if the last tenth wants a fiftieth more.

import { DIST, launch, started, visit } from "../tests/browser/harness.mjs";
import { keepMemory, memory, runOn, seek } from "../tests/browser/heap.mjs";
import { serve } from "./server.mjs";

const { HOURS = "8", SEEKS = "1000", LINK = "#1~chat.at~1s.end" } = process.env;
const PARTS = 10;

const host = await serve({ root: DIST });
const browser = await launch();
const { page, errors } = await visit(browser, "about:blank");
await page.addInitScript(keepMemory);
await page.goto(`${host.url}/${LINK}`);
await started(page);
await page.locator("#play[aria-label=Play]").waitFor();

/** How much more there is at the end than a tenth before it, as a share. */
async function course(what, step) {
  const lines = [];
  for (let part = 1; part <= PARTS; part++) {
    await step();
    const { wasm, scripts, nodes } = await memory(page);
    lines.push(wasm + scripts);
    const told = `wasm ${wasm.toFixed(1)} MB, scripts ${scripts.toFixed(1)} MB, ${nodes} DOM nodes`;
    console.log(`${String(part * 10).padStart(3)} % of ${what}: ${told}`);
  }
  return lines.at(-1) / lines.at(-2) - 1;
}

const ran = await course(`${HOURS} h`, () => runOn(page, (Number(HOURS) * 3600) / PARTS));
const sought = await course(`${SEEKS} seeks`, () => seek(page, Math.ceil(Number(SEEKS) / PARTS)));
await browser.close();
await host.close();
for (const error of errors) console.error(`error: ${error}`);
const told = (share) => `${(share * 100).toFixed(1)} %`;
console.log(`the last tenth wants ${told(ran)} more while it runs, ${told(sought)} while it seeks`);
process.exitCode = errors.length > 0 || ran > 0.02 || sought > 0.02 ? 1 : 0;
