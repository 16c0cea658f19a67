// How a returning visitor gets a new release: in several tabs, and behind a shared cache.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { extname, join } from "node:path";
import { test } from "node:test";
import { RELEASE_ONLY } from "./dist.mjs";
import { pause } from "./gestures.mjs";
import { DIST, serve, setUp, started, visit } from "./harness.mjs";
import { LONG_ONLY } from "./sample.mjs";

const stage = await setUp();

const PATHS = readdirSync(DIST, { recursive: true }).filter((path) => statSync(join(DIST, path)).isFile());
const BUILT = /const VERSION = "(\w+)"/.exec(readFileSync(join(DIST, "offline.js"), "utf8"))?.[1];
const [OLD, NEW] = ["1".repeat(16), "2".repeat(16)];
const TYPES = { ".css": "text/css", ".html": "text/html", ".js": "text/javascript", ".svg": "image/svg+xml", ".xz": "application/x-xz" };
/** An entry of the service worker's list of files. */
const CHECKSUM = /"([^"]+)": "([\da-f]{16})"/g;

/**
 * Returns the bundle as a release with this version, in which every file but the wasm differs from that of any other release.
 * @param {string} version 16 hexadecimal digits
 * @returns {Map<string, Buffer>}
 */
function release(version) {
  const whitespace = BigInt(`0x${version}`).toString(2).replaceAll("0", " ").replaceAll("1", "\n");
  const files = new Map();
  for (const path of PATHS) {
    const content = readFileSync(join(DIST, path), "latin1").replaceAll(BUILT, version);
    files.set(path, Buffer.from(path.endsWith(".xz") ? content : content + whitespace, "latin1"));
  }
  const checksum = (path) => createHash("sha256").update(files.get(path)).digest("hex").slice(0, 16);
  const worker = files.get("offline.js").toString().replace(CHECKSUM, (_, path) => `"${path}": "${checksum(path)}"`);
  return files.set("offline.js", Buffer.from(worker));
}

/**
 * Hosts the old release, and opens a browser context that allows service workers. Assign to `files` to publish.
 * @param {import("node:test").TestContext} t
 * @param {(path: string) => boolean} isShared selects the files that a shared cache stores forever, by their full URL and
 *   regardless of the request's `no-cache`
 */
async function hostSite(t, isShared = () => false) {
  const site = { files: release(OLD) };
  const sharedCache = new Map();
  const pages = {};
  for (const path of PATHS) {
    pages[`/${path}`] = pages[`/${path.replace(/index\.html$/, "")}`] = (request, response) => {
      const body = sharedCache.get(request.url) ?? site.files.get(path);
      if (isShared(path)) sharedCache.set(request.url, body);
      response.writeHead(200, { "Content-Type": TYPES[extname(path)] ?? "text/plain", "Cache-Control": "no-cache" }).end(body);
    };
  }
  const host = await serve({ pages });
  t.after(host.close);
  const { page } = await visit(stage.browser, "about:blank", { serviceWorkers: "allow" });
  const context = page.context();
  t.after(() => context.close());
  context.setDefaultTimeout(60_000);

  /** Opens the app in a new tab, and waits until the tab has registered the worker and the worker is active. */
  const openTab = async () => {
    const tab = await context.newPage();
    await tab.goto(host.url);
    await started(tab);
    await pause(tab);
    await tab.locator("link[rel=manifest]").waitFor({ state: "attached" });
    await tab.evaluate(async () => void (await navigator.serviceWorker.ready));
    return tab;
  };
  return Object.assign(site, { url: host.url, pages, context, openTab });
}

const allButEntryPoints = (path) => !["index.html", "offline.js"].includes(path);
const isControlled = (tab) => tab.evaluate(() => navigator.serviceWorker.controller !== null);
const runningVersion = (tab) => tab.evaluate(() => new URL(document.querySelector("script[data-wasm]").src).searchParams.get("v"));

/** Checks for an update, and returns whether the new worker was installed. */
const installUpdate = (tab) =>
  tab.evaluate(async () => {
    const registration = await navigator.serviceWorker.ready;
    // A check can join one that the page started before the release was published.
    while (!registration.installing && !registration.waiting) await registration.update();
    const worker = registration.installing ?? registration.waiting;
    if (worker.state === "installing") await new Promise((resolve) => worker.addEventListener("statechange", resolve));
    return worker.state !== "redundant";
  });

/** Clicks Reload in the update notice, and returns the version that runs afterward. */
async function acceptUpdate(tab) {
  const notice = tab.getByRole("status").filter({ hasText: "A new version is available" });
  await Promise.all([tab.waitForEvent("load"), notice.getByRole("button", { name: "Reload" }).click()]);
  await started(tab);
  await pause(tab);
  return runningVersion(tab);
}

/** Returns the files that the worker should have cached, but serves with other content than `files` has. */
async function staleFiles(tab, files) {
  const checksums = [...files.get("offline.js").toString().matchAll(CHECKSUM)].map(([, path, checksum]) => [path, checksum]);
  assert(checksums.length > 100, "the worker lists the whole site");
  return tab.evaluate(async (expected) => {
    const stale = [];
    for (const [path, checksum] of expected) {
      const digest = await crypto.subtle.digest("SHA-256", await (await fetch(path)).arrayBuffer());
      if (new DataView(digest).getBigUint64(0) !== BigInt(`0x${checksum}`)) stale.push(path);
    }
    return stale;
  }, checksums);
}

/** Makes a first visit, and returns the tab of a second one, which the worker controls. */
async function controlledTab(site) {
  await (await site.openTab()).close();
  const tab = await site.openTab();
  assert(await isControlled(tab));
  return tab;
}

test("Reload works in a tab after another tab has activated the new version", LONG_ONLY, async (t) => {
  const site = await hostSite(t);
  const first = await controlledTab(site);
  const second = await site.openTab();
  site.files = release(NEW);
  assert(await installUpdate(first));
  assert.equal(await acceptUpdate(first), NEW);
  assert.equal(await runningVersion(second), OLD, "a tab reloads only on request");
  assert.equal(await acceptUpdate(second), NEW);
});

test("Reload works while another tab sends requests to the old worker", LONG_ONLY, async (t) => {
  const site = await hostSite(t);
  const tab = await controlledTab(site);
  const busy = await site.openTab();
  site.files = release(NEW);
  assert(await installUpdate(tab));
  await busy.evaluate(() => {
    const requests = setInterval(() => fetch("manifest.json"), 5);
    setTimeout(() => clearInterval(requests), 2000);
  });
  assert.equal(await acceptUpdate(tab), NEW);
});

test("Reload works in the tab of the first visit, which no worker controls", LONG_ONLY, async (t) => {
  const site = await hostSite(t);
  const tab = await site.openTab();
  assert(!(await isControlled(tab)));
  site.files = release(NEW);
  assert(await installUpdate(tab));
  assert.equal(await acceptUpdate(tab), NEW);
});

test("Reload works in an uncontrolled tab while a controlled tab keeps the new worker waiting", LONG_ONLY, async (t) => {
  const site = await hostSite(t);
  const uncontrolled = await site.openTab();
  const controlled = await site.openTab();
  assert.deepEqual([await isControlled(uncontrolled), await isControlled(controlled)], [false, true]);
  site.files = release(NEW);
  assert(await installUpdate(controlled));
  assert.equal(await acceptUpdate(uncontrolled), NEW);
  assert.equal(await runningVersion(controlled), OLD, "a tab reloads only on request");
});

test("a tab of the old version still gets its files after a failed and then a successful update", LONG_ONLY, async (t) => {
  const site = await hostSite(t);
  const first = await controlledTab(site);
  const second = await site.openTab();
  site.files = release("3".repeat(16)).set("film.js", site.files.get("film.js"));
  assert(!(await installUpdate(first)));
  site.files = release(NEW);
  assert(await installUpdate(first));
  assert.equal(await acceptUpdate(first), NEW);
  const script = await second.evaluate(async (url) => (await fetch(url)).text(), `film.js?v=${OLD}`);
  assert.equal(script, release(OLD).get("film.js").toString());
});

test("every file is updated behind a shared cache that ignores no-cache", RELEASE_ONLY, async (t) => {
  const site = await hostSite(t, allButEntryPoints);
  const tab = await controlledTab(site);
  site.files = release(NEW);
  assert(await installUpdate(tab));
  assert.equal(await acceptUpdate(tab), NEW);
  assert.deepEqual(await staleFiles(tab, site.files), []);
});

for (const late of ["film.js", "gallery.html"]) {
  test(`an update succeeds after a shared cache has stored the old ${late} during an upload`, LONG_ONLY, async (t) => {
    const site = await hostSite(t, allButEntryPoints);
    const tab = await controlledTab(site);
    site.files = release(NEW).set(late, site.files.get(late));
    assert(!(await installUpdate(tab)), "a mix of two releases is not installed");
    site.files = release(NEW);
    assert(await installUpdate(tab));
    assert.equal(await acceptUpdate(tab), NEW);
    assert.deepEqual(await staleFiles(tab, site.files), []);
  });
}

test("an update succeeds on a host that rewrites every page", LONG_ONLY, async (t) => {
  const site = await hostSite(t, allButEntryPoints);
  const tab = await controlledTab(site);
  site.files = release(NEW);
  for (const path of PATHS.filter((path) => path.endsWith(".html"))) {
    site.files.set(path, Buffer.from(`${site.files.get(path)}<!-- added by the host -->`));
  }
  assert(await installUpdate(tab));
  assert.equal(await acceptUpdate(tab), NEW);
});

test("a page that only the new release has gets its styles while the old worker is active", LONG_ONLY, async (t) => {
  const site = await hostSite(t);
  const tab = await controlledTab(site);
  // Keeping the old worker's script rules out that the new release is cached in time.
  site.files = release(NEW).set("offline.js", site.files.get("offline.js"));
  site.pages["/s/added/"] = site.pages["/s/raft/"];
  await tab.goto(`${site.url}/s/added/`);
  assert(await isControlled(tab));
  assert(await tab.evaluate(() => document.querySelector("link[rel=stylesheet]").sheet?.cssRules.length > 0));
});

test("a cached page never gets code of another version from the host", LONG_ONLY, async (t) => {
  const site = await hostSite(t);
  const tab = await controlledTab(site);
  await assert.rejects(tab.evaluate((url) => fetch(url), `film.js?v=${NEW}`), /Failed to fetch/);
});

test("every page requests its scripts, styles and search index with the build's version", RELEASE_ONLY, async (t) => {
  const page = await stage.goto(t, "about:blank");
  const requested = new Set();
  page.on("request", (request) => requested.add(request.url().replace(`${stage.host.url}/`, "")));
  for (const path of [...PATHS.filter((path) => /^[\w-]+\.html$/.test(path)), "s/raft/"]) await page.goto(`${stage.host.url}/${path}`);
  await page.goto(`${stage.host.url}/gallery.html?lang=zh-Hans`);
  await page.locator("html[lang=zh-Hans]").waitFor();
  await Promise.all([page.waitForResponse(/search\.json/), page.getByRole("searchbox").focus()]);

  const assets = [...requested].filter((url) => /\.(js|css|xz|json)(\?|$)/.test(url));
  assert.deepEqual(assets.filter((url) => !url.endsWith(`?v=${BUILT}`)), []);
  for (const name of ["gallery.css", "embed.js", "lang/zh-Hans.js"]) assert(assets.includes(`${name}?v=${BUILT}`), name);
});
