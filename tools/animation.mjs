// Records the README's animation from the app: Raft in Play, where the leader is killed and a server is added.
//
//   make animation

import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DIST, launch, started, visit } from "../tests/browser/harness.mjs";
import { serve } from "./server.mjs";

const FRAME_MS = 100;

const folder = mkdtempSync(join(tmpdir(), "faultline-frames-"));
const [host, browser] = [await serve({ root: DIST }), await launch()];
const { page } = await visit(browser, `${host.url}/#1~raft.at~6s.speed~0_5.view~play.play.end`, { width: 900, height: 600 });
await started(page);
await page.locator(".health svg").first().waitFor();
// A screenshot takes longer than a frame, so the page's clock advances only between two of them.
await page.clock.install();
await page.clock.pauseAt(Date.now() + 1000);

/** @type {string[]} */
const frames = [];

/** @param {number} seconds */
async function record(seconds) {
  for (let elapsed = 0; elapsed < seconds * 1000; elapsed += FRAME_MS) {
    await page.clock.runFor(FRAME_MS);
    const path = join(folder, `${frames.length}.png`);
    await page.screenshot({ path });
    frames.push(path);
  }
}

await record(1);
const leader = await page.locator(".health b").first().innerText();
await page.locator(".stage .unseen button", { hasText: leader }).first().focus();
await record(1.2);
await page.getByRole("button", { name: "Kill", exact: true }).dispatchEvent("click");
await record(7);
await page.getByRole("button", { name: "Add server" }).dispatchEvent("click");
await record(3.5);
await browser.close();
await host.close();

execFileSync("convert", ["-delay", String(FRAME_MS / 10), ...frames, "+dither", "-colors", "96", "+map", "-layers", "Optimize", process.argv[2]]);
rmSync(folder, { recursive: true });
