// The page in the Firefox that is here: `make firefox`. playwright-core drives only a Firefox of its own, so this speaks
// WebDriver BiDi itself: a command is a JSON message with a number, and the answer has the same.

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { fileURLToPath } from "node:url";
import { DIST, launch, serve, started, visit } from "./harness.mjs";
import { notice } from "./gestures.mjs";

const here = (path) => fileURLToPath(new URL(path, import.meta.url));

/** A Firefox without a window, and a way to send it commands. */
async function firefox() {
  const program = execFileSync("sh", [here("../../tools/setup.sh"), "where", "firefox"], { encoding: "utf8" }).trim();
  const profile = mkdtempSync(join(tmpdir(), "faultline-firefox-"));
  const child = spawn(program, ["--headless", "--remote-debugging-port=0", "--profile", profile, "about:blank"]);
  const address = await new Promise((resolve, reject) => {
    let said = "";
    child.stderr.on("data", (data) => {
      said += data;
      const [, found] = said.match(/WebDriver BiDi listening on (ws:\S+)/) ?? [];
      if (found) resolve(found);
    });
    child.on("exit", () => reject(new Error(`Firefox ended: ${said}`)));
  });
  const socket = new WebSocket(`${address}/session`);
  await new Promise((resolve, reject) => Object.assign(socket, { onopen: resolve, onerror: reject }));
  const waiting = new Map();
  const errors = [];
  socket.onmessage = ({ data }) => {
    const { id, type, method, result, message, params } = JSON.parse(data);
    if (method === "log.entryAdded" && params.level === "error") errors.push(params.text);
    const { resolve, reject } = waiting.get(id) ?? {};
    waiting.delete(id);
    if (type === "error") reject?.(new Error(message));
    else resolve?.(result);
  };
  let last = 0;
  const send = (method, params) =>
    new Promise((resolve, reject) => {
      waiting.set(++last, { resolve, reject });
      socket.send(JSON.stringify({ id: last, method, params }));
    });
  await send("session.new", { capabilities: {} });
  await send("session.subscribe", { events: ["log.entryAdded"] });
  const close = async () => {
    const ended = new Promise((resolve) => child.on("exit", resolve));
    await send("browser.close", {}).catch(() => {});
    await ended;
    rmSync(profile, { recursive: true, force: true });
  };
  return { send, errors, close };
}

const host = await serve({ root: DIST, pages: { "/image.html": '<!doctype html><html data-theme><img src="motion/raft/run.svg">' } });
const browser = await firefox();
after(() => Promise.all([browser.close(), host.close()]));

/** Opens the page in a tab of its own. */
async function open(t, fragment) {
  const { context } = await browser.send("browsingContext.create", { type: "tab" });
  const before = browser.errors.length;
  t.after(async () => {
    assert.deepEqual(browser.errors.slice(before), [], "errors in the browser's console");
    await browser.send("browsingContext.close", { context });
  });
  await browser.send("browsingContext.setViewport", { context, viewport: { width: 1280, height: 800 } });
  await browser.send("browsingContext.navigate", { context, url: `${host.url}/${fragment}`, wait: "complete" });
  /** What an expression of the page comes to; a promise is waited for. */
  const ask = async (expression) => {
    const { result, exceptionDetails } = await browser.send("script.evaluate", { expression, target: { context }, awaitPromise: true });
    assert.equal(exceptionDetails, undefined, exceptionDetails?.text);
    return result.value;
  };
  /** Waits until an expression is true, looking whenever the page has changed. */
  const until = (expression) =>
    ask(`new Promise((resolve) => {
      const look = () => (${expression}) && (watch.disconnect(), resolve(true));
      const watch = new MutationObserver(look);
      watch.observe(document, { subtree: true, childList: true, characterData: true, attributes: true });
      look();
    })`);
  const picture = async (name) => {
    const { data } = await browser.send("browsingContext.captureScreenshot", { context });
    mkdirSync(here("out"), { recursive: true });
    writeFileSync(here(`out/${name}.png`), Buffer.from(data, "base64"));
    return data;
  };
  await until(`document.querySelector("html[data-theme]")`);
  return { ask, until, picture };
}

const said = (words) => `document.querySelector(".notices")?.textContent.includes(${JSON.stringify(words)})`;

test("the page opens and its run goes on", async (t) => {
  const page = await open(t, "");
  await page.until(`parseFloat(document.querySelector("#clock")?.textContent) > 0.1`);
  await page.picture("firefox");
});

test("a run that was made natively is the same here and in Chromium, to the digest", async (t) => {
  // FAULTLINE names a binary that is already built. `cargo run` compiles the crate again after `cargo test`.
  const [program, ...prefix] = process.env.FAULTLINE ? [process.env.FAULTLINE] : ["cargo", "run", "--quiet", "--"];
  const made = ["1~chat.kill~sender-1~2s.at~4s.end", "1~raft.at~2s.end", "1~swim.at~2s.end"].map((link) =>
    execFileSync(program, [...prefix, "link", link, "--at", link.match(/at~(\w+)/)[1]], { encoding: "utf8", cwd: here("../..") }).trim(),
  );
  const chromium = await launch();
  t.after(() => chromium.close());
  for (const link of made) {
    assert.match(link, /\.d~[0-9a-f]{16}\./, "it has a digest");
    const page = await open(t, `#${link}`);
    await page.until(said("Replayed the shared run"));
    const other = await visit(chromium, `${host.url}/#${link}`);
    await started(other.page);
    await notice(other.page, /Replayed the shared run to [\d.]+ s\./);
  }
});

test("the share dialog offers a link, which opens", async (t) => {
  const page = await open(t, "#1~chat.kill~sender-1~2s.at~4s.end");
  await page.until(`document.querySelector("#clock")?.textContent.startsWith("4.000")`);
  await page.ask(`document.querySelector("#share").click()`);
  await page.until(`document.querySelector("#link-moment")?.value.includes("#1~chat")`);
  await page.picture("firefox-share");
  const link = await page.ask(`document.querySelector("#link-moment").value`);
  const again = await open(t, link.slice(link.indexOf("#")));
  await again.until(said("Replayed the shared run"));
});

test("an animated SVG plays in an img, in its second loop too", async (t) => {
  const page = await open(t, "image.html");
  const pictures = new Set();
  for (const ms of [500, 2000, 7000, 2000]) {
    await page.ask(`new Promise((resolve) => setTimeout(resolve, ${ms}))`);
    pictures.add(await page.picture("firefox-svg"));
  }
  assert.equal(pictures.size, 4);
});
