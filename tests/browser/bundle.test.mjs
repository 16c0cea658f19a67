// The bundle as it is shipped: the release archive, and the video library that the build adds.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test } from "node:test";
import { share } from "./sharing.mjs";
import { clockPasses } from "./gestures.mjs";
import { DIST, serve, setUp, started, STRICT_CSP, visit } from "./harness.mjs";
import { LONG_ONLY } from "./sample.mjs";

const stage = await setUp({ csp: STRICT_CSP });
const MOMENT = "#1~chat.at~2s.speed~1.end";
const SMALL_WINDOW = { width: 760, height: 560 };

/** Exports a short video and asserts that the download is a WebM file. */
async function exportVideo(page) {
  await share(page, "Slides");
  await page.locator("#film-from").fill("1.8");
  await page.locator("#film-to").fill("2");
  const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: "Download WebM" }).click()]);
  const bytes = readFileSync(await download.path());
  assert.equal(bytes.toString("hex", 0, 4), "1a45dfa3");
  assert(bytes.subarray(0, 64).includes("webm"));
}

test("the release archive runs from a subfolder of a static host", async (t) => {
  const root = mkdtempSync(join(tmpdir(), "faultline-"));
  t.after(() => rmSync(root, { recursive: true }));
  const out = join(root, "out");
  execFileSync("sh", ["tools/release.sh", resolve(DIST), out], { cwd: new URL("../..", import.meta.url) });
  const archive = readdirSync(out).find((name) => name.endsWith(".tar.gz"));
  execFileSync("tar", ["-xzf", archive], { cwd: out });
  const host = await serve({ root });
  t.after(host.close);

  const folder = `/out/${archive.replace(".tar.gz", "")}/`;
  const page = await stage.goto(t, `${host.url}${folder}gallery.html`);
  await page.locator(".card[data-name=raft] a.stage").click();
  await clockPasses(page, 0.1);
  assert(host.requests.includes(`${folder}scenarios/raft.js`));
  assert.deepEqual(host.requests.filter((path) => !path.startsWith(folder)), []);
});

test("no page has a placeholder left from the build", () => {
  for (const page of readdirSync(DIST, { recursive: true }).filter((path) => path.endsWith(".html"))) {
    assert.doesNotMatch(readFileSync(join(DIST, page), "utf8"), /@(site|scenarios|engine-files)@/, page);
  }
});

test("the video library loads only for a video, and works under the strict CSP", async (t) => {
  const page = await stage.open(t, MOMENT, SMALL_WINDOW);
  assert(!stage.host.requests.includes("/video.js"));
  await exportVideo(page);
  assert(stage.host.requests.includes("/video.js"));
});

test("a video can be exported offline", LONG_ONLY, async (t) => {
  const host = await serve({ root: DIST });
  t.after(host.close);
  const { page } = await visit(stage.browser, `${host.url}/${MOMENT}`, { ...SMALL_WINDOW, serviceWorkers: "allow" });
  t.after(() => page.context().close());
  await page.evaluate(async () => void (await navigator.serviceWorker.ready));
  await host.close();
  await page.reload();
  await started(page);
  await exportVideo(page);
});

test("the video library's license is shipped", () => {
  assert.match(readFileSync(join(DIST, "video.js.LICENSE.txt"), "utf8"), /mediabunny [\d.]+[^]*Mozilla Public License/);
});
