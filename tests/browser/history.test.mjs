// The URL, the page title, and Back and Forward.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openScenario, showsScenario, useTool } from "./frame.mjs";
import { share } from "./sharing.mjs";
import { pathToFileURL } from "node:url";
import { serve, setUp, started } from "./harness.mjs";
import { clock, componentIs, press, standAt } from "./gestures.mjs";

const stage = await setUp();

const fragment = (page) => page.evaluate(() => location.hash);
const historyLength = (page) => page.evaluate(() => history.length);
const titled = (page, title) => page.waitForFunction((title) => document.title === title, title);
const showing = (page, name) => showsScenario(page, new RegExp(name, "i"));

async function kill(page, node, second) {
  await standAt(page, second);
  await press(page, node, "k");
  await componentIs(page, node, "crashed");
}

/** Opens a page that holds the app in a frame, and returns both. */
async function framed(t, query, sandbox) {
  const frame = `<iframe src="/${query}" width="1200" height="700" sandbox="${sandbox}"></iframe>`;
  const html = `<!doctype html><title>Host</title><link rel="icon" href="data:,">${frame}`;
  const host = await serve({
    root: stage.root,
    pages: { "/host.html": (_, response) => response.writeHead(200, { "Content-Type": "text/html" }).end(html) },
  });
  t.after(() => host.close());
  const page = await stage.goto(t, `${host.url}/host.html`);
  const app = page.frames()[1];
  await started(app);
  return { page, app };
}

test("Back and Forward switch scenarios and restore the work in each", async (t) => {
  const page = await stage.open(t, "?theme=dark");
  await kill(page, "sender-1", 3);
  await page.waitForURL(/kill~sender-1/);

  await openScenario(page, "raft");
  await titled(page, "Raft consensus · Faultline");
  assert(page.url().startsWith(`${stage.host.url}/?theme=dark#1~raft.`), page.url());
  await kill(page, "server-2", 1);
  await page.waitForURL(/kill~server-2/);

  await page.goBack();
  await titled(page, "Chat service · Faultline");
  await showing(page, "chat");
  await componentIs(page, "sender-1", "crashed");
  assert.equal(await clock(page), 3);

  await page.goForward();
  await titled(page, "Raft consensus · Faultline");
  await componentIs(page, "server-2", "crashed");
  assert.equal(await clock(page), 1);

  await t.test("after a reload", async () => {
    await page.reload();
    await componentIs(page, "server-2", "crashed");
    await page.goBack();
    await componentIs(page, "sender-1", "crashed");
  });
  await t.test("after visiting another page", async () => {
    await page.locator("#scenario").click();
    await page.getByRole("link", { name: "All scenarios" }).click();
    await page.waitForURL(/gallery/);
    await page.goBack();
    await componentIs(page, "sender-1", "crashed");
  });
});

test("the next lesson, a pasted link and a file each add one history entry", async (t) => {
  const page = await stage.open(t, "#1~one-computer.step~99.end");
  const before = await historyLength(page);

  await page.locator(".steps .next").click();
  await titled(page, "Shared state and the CAP theorem · Faultline");
  assert.equal(await fragment(page), "#1.shared-state");

  await page.evaluate(() => (location.hash = "#1.raft"));
  await titled(page, "Raft consensus · Faultline");

  const scenario = { name: "my-town", title: "My town", groups: [{ name: "people", kind: "client", count: 3 }] };
  await share(page, "Files");
  await page.locator("#open-file").setInputFiles({ name: "town.json", mimeType: "application/json", buffer: Buffer.from(JSON.stringify(scenario)) });
  await titled(page, "My town · Faultline");
  assert.equal(await historyLength(page), before + 3);

  // The URL contains the whole scenario.
  const other = await stage.open(t, await fragment(page));
  await titled(other, "My town · Faultline");

  for (const title of ["Raft consensus", "Shared state and the CAP theorem", "What is a distributed system?"]) {
    await page.goBack();
    await titled(page, `${title} · Faultline`);
  }
});

test("starting a scenario in the editor adds one entry, and edits rewrite it", async (t) => {
  const page = await stage.open(t, "#1.raft");
  await useTool(page, "settings", "#edit");
  const before = await historyLength(page);
  await page.getByRole("button", { name: "A copy of" }).click();
  const title = page.locator('#editor [data-at="title"]');
  for (const text of ["First", "Second"]) {
    await title.fill(text);
    await title.press("Tab");
    await titled(page, `${text} · Faultline`);
  }
  assert.equal(await historyLength(page), before + 1);
  await page.goBack();
  await titled(page, "Raft consensus · Faultline");
  await page.goForward();
  await titled(page, "Second · Faultline");
});

test("choosing another scenario drops ?src=, and Back returns to the fetched one", async (t) => {
  const scenario = JSON.stringify({ name: "my-town", title: "My town", groups: [{ name: "people", kind: "client" }] });
  const host = await serve({ root: stage.root, pages: { "/town.json": (_, response) => response.end(scenario) } });
  t.after(() => host.close());
  const page = await stage.goto(t, `${host.url}/?src=town.json`);
  await titled(page, "My town · Faultline");
  await openScenario(page, "raft");
  await page.waitForURL(`${host.url}/#1~raft.*`);
  await page.goBack();
  await titled(page, "My town · Faultline");
});

test("an embed that loads another scenario adds no entry to its host's history", async (t) => {
  const { page, app } = await framed(t, "?embed=1#1.chat", "allow-scripts allow-same-origin");
  const before = await historyLength(page);
  const reply = await page.evaluate(
    () =>
      new Promise((resolve) => {
        addEventListener("message", ({ data }) => data.id === "load" && resolve(data));
        frames[0].postMessage({ faultline: 1, id: "load", ask: "load", with: "#1.raft" }, "*");
      }),
  );
  assert.equal(reply.detail.scenario, "raft");
  assert.equal(await historyLength(page), before);
  assert.equal(await fragment(app), "#1.chat");
});

test("the full app in a sandboxed frame switches scenarios without adding an entry", async (t) => {
  const { page, app } = await framed(t, "#1.chat", "allow-scripts");
  const before = await historyLength(page);
  await app.locator("#mode").click();
  await openScenario(app, "raft");
  await componentIs(app, "server-1", "up");
  assert.equal(await historyLength(page), before);
});

test("Back works when the app is opened from a folder", async (t) => {
  const page = await stage.goto(t, pathToFileURL(`${stage.root}/index.html`).href);
  await started(page);
  await openScenario(page, "raft");
  await page.waitForURL(/#1~raft\./);
  await page.goBack();
  await showing(page, "chat");
});
