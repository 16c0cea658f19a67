// The page without a connection, a new version of it, and the page where only some folder of a host is ours.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test } from "node:test";
import { withTools } from "./frame.mjs";
import { RELEASE_ONLY } from "./dist.mjs";
import { DIST, serve, setUp, started, visit } from "./harness.mjs";
import { clock, clockPasses, componentIs, pause, press, standAt } from "./gestures.mjs";

const stage = await setUp();

/** The page on a host of its own, in a folder of it, in a browser that may keep it. */
async function elsewhere(t, pages = {}) {
  const root = mkdtempSync(join(tmpdir(), "faultline-"));
  symlinkSync(resolve(DIST), join(root, "lab"));
  const host = await serve({ root, pages });
  const { page, errors } = await visit(stage.browser, "about:blank", { serviceWorkers: "allow" });
  t.after(async () => {
    await page.context().close();
    await host.close();
    rmSync(root, { recursive: true });
  });
  return { page, errors, host, url: `${host.url}/lab/` };
}

const kept = (page) => page.evaluate(async () => void (await navigator.serviceWorker.ready));
const scopes = (page) =>
  page.evaluate(async () => (await navigator.serviceWorker.getRegistrations()).map((registration) => registration.scope));

test("after the first visit it works without a connection", RELEASE_ONLY, async (t) => {
  const { page, errors, host, url } = await elsewhere(t);
  await page.goto(url);
  await started(page);
  await kept(page);
  assert.deepEqual(await scopes(page), [url], "it looks after its own folder only");
  await host.close();

  await page.goto(`${url}?v=2#1.raft`);
  await started(page);
  await clockPasses(page, 0.2);
  await page.locator("#share").click();
  await page.getByRole("dialog").waitFor();
  // The gallery, a page to read, and the figure in it.
  await page.goto(`${url}gallery.html`);
  await page.locator(".card[data-name=raft] img").scrollIntoViewIfNeeded();
  await page.waitForFunction(() => document.querySelector(".card[data-name=raft] img").naturalWidth > 0);
  await page.goto(`${url}s/raft/`);
  await page.locator("iframe").scrollIntoViewIfNeeded();
  const figure = await (await page.locator("iframe").elementHandle()).contentFrame();
  await clockPasses(figure, 0.1);
  // Chromium asks for the icon past every worker.
  const others = errors.filter((told) => !/icon\.svg|^Failed to load resource/.test(told));
  assert.deepEqual(others, []);
});

test("a new version is offered, and whoever takes it stands where they stood", RELEASE_ONLY, async (t) => {
  const pages = {};
  const { page, url } = await elsewhere(t, pages);
  await page.goto(withTools(url));
  await started(page);
  await kept(page);

  // The same build under another number, as a host would have it.
  const file = (name) => readFileSync(join(DIST, name), "utf8");
  const version = /const VERSION = "(\w+)"/.exec(file("offline.js"))[1];
  const publish = (number) => {
    const index = file("index.html").replaceAll(`?v=${version}`, `?v=${number}`);
    const sum = createHash("sha256").update(index).digest("hex").slice(0, 16);
    // The second time, the host rewrites HTML, as hosts that inject analytics do.
    const served = number === "1002" ? `${index}<!-- added by the host -->` : index;
    const worker = file("offline.js").replaceAll(version, number).replace(/"index.html": "\w+"/, `"index.html": "${sum}"`);
    pages["/lab/"] = pages["/lab/index.html"] = (_, response) =>
      response.writeHead(200, { "Content-Type": "text/html; charset=utf-8" }).end(served);
    pages["/lab/offline.js"] = (_, response) => response.writeHead(200, { "Content-Type": "text/javascript" }).end(worker);
  };
  const running = () => page.evaluate(() => document.querySelector("script[data-wasm]").src.split("?v=")[1]);
  for (const number of ["1001", "1002"]) {
    publish(number);
    const before = await running();
    await page.reload();
    await started(page);
    assert.equal(await running(), before, "nobody is given another version unasked");
    // While a page is drawn all the time a browser puts off looking for a new worker.
    await pause(page);
    const offer = page.getByRole("status").filter({ hasText: "A new version is available" });
    await offer.waitFor();
    if (number === "1001") {
      await standAt(page, 2);
      await press(page, "sender-1", "k");
    }
    // A slow activation meets the frame that retries it.
    await page.evaluate(() => new Promise((onload) => document.body.append(Object.assign(document.createElement("iframe"), { hidden: true, src: "icon-192.png", onload }))).then(() => {}));
    await Promise.all([page.waitForEvent("load"), offer.getByRole("button", { name: "Reload" }).click()]);
    await started(page);
    assert.equal(await running(), number);
    await componentIs(page, "sender-1", "crashed");
    assert((await clock(page)) >= 2, "nothing is lost");
  }
  const caches = await page.evaluate(() => caches.keys());
  assert.deepEqual(caches.map((name) => name.split(" ").at(-1)), ["1002"], "old versions are gone");
});

test("a figure keeps nothing", async (t) => {
  const { page, url } = await elsewhere(t);
  const later = page.waitForResponse((response) => response.url().includes("/later.js"));
  await page.goto(`${url}?embed=1`);
  await started(page);
  await page.mouse.move(300, 300);
  await page.locator(".stage canvas").click({ position: { x: 8, y: 8 } });
  await later;
  // What it would do, it would have done by the time that the browser has nothing else to do.
  await page.evaluate(() => new Promise((resolve) => requestIdleCallback(resolve)));
  assert.deepEqual(await scopes(page), []);
});

test("a link of an earlier engine is offered to that engine, where the site still has it", async (t) => {
  const pages = { "/lab/engines.json": "[1]" };
  const { page, url } = await elsewhere(t, pages);
  const link = "#1~chat.e~1.kill~sender-1~1s.at~2s.end";
  await page.goto(`${url}${link}`);
  const there = page.getByRole("link", { name: "Open in that version" });
  assert.equal(await there.evaluate((anchor) => anchor.href), `${url}v/1/${link}`);
});

test("an app installed from a folder is identified by that folder", () => {
  // An `id` would be resolved against the origin. Without one, it is the start URL.
  const { id, start_url } = JSON.parse(readFileSync(join(DIST, "manifest.json"), "utf8"));
  assert.deepEqual([id, start_url], [undefined, "./"]);
});
