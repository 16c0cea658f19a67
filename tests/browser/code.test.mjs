// The code workspace, as a student uses it.

import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { clockPasses, sticksOut } from "./gestures.mjs";
import { setUp, STRICT_CSP, wrong } from "./harness.mjs";
import { download } from "./sharing.mjs";

const { unzipSync } = createRequire(new URL("../../tools/", import.meta.url))("fflate");
const stage = await setUp({ csp: `${STRICT_CSP}; manifest-src 'self'` });
const solution = (name) => readFileSync(new URL(`../code/course/${name}/reference.js`, import.meta.url), "utf8");

const ECHO = "#1.write-echo";
const press = (page, name) => page.getByRole("button", { name, exact: true }).click();
const shows = (page, selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
const tabs = (page) => page.locator(".file-tabs button").allInnerTexts();

async function write(page, text) {
  await page.locator(".cm-content").press("Control+a");
  await page.keyboard.insertText(text);
}

async function run(page, text) {
  await write(page, text);
  await page.keyboard.press("Control+Enter");
}

async function choose(page, name) {
  await page.locator("#file-menu").click();
  await page.locator(".file-menu").getByRole("button", { name }).first().click();
}

/** Drags a real folder with these files onto the canvas. */
async function dropFolder(t, page, files) {
  const folder = mkdtempSync(join(tmpdir(), "faultline-"));
  t.after(() => rmSync(folder, { recursive: true }));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  const session = await page.context().newCDPSession(page);
  const data = { items: [], files: [folder], dragOperationsMask: 1 };
  for (const type of ["dragEnter", "dragOver", "drop"]) await session.send("Input.dispatchDragEvent", { type, x: 700, y: 200, data });
}

test("neither an embed nor a scenario without code downloads the editor", async (t) => {
  for (const address of [`?embed=1${ECHO}`, "#1.raft"]) {
    const page = await stage.open(t, address);
    await clockPasses(page, 0.01);
    assert.equal(await page.locator(".workspace").count(), 0);
    await page.close();
  }
  assert(!stage.host.requests.includes("/workspace.js"));
});

test("a failed seed leads to the sending line, and the fix runs under the same faults", async (t) => {
  const page = await stage.open(t, "#1.write-broadcast-partitions");
  await page.locator("#check-code").click();
  await shows(page, ".code-card.failed", /Seed \w+ fails/);
  await press(page, /^Lost:/);
  await shows(page, ".sent-line", "node.send(");
  assert.deepEqual(await wrong(page), []);

  await write(page, solution("write-broadcast-partitions"));
  await press(page, "Run to the end");
  await shows(page, ".code-card", "All goals hold in this run.");
  await press(page, "Back to the original run");
  await page.locator("#check-code").click();
  await press(page, "Cancel");
  await page.locator(".code-card").waitFor({ state: "detached" });
  await press(page, "Compare with the previous code");
  await shows(page, ".side-name", "Code: original");
  await shows(page, ".cm-content", "deliver");
});

test("on a phone, an error is shown at its line, and a pass leads to the next exercise", async (t) => {
  const page = await stage.open(t, ECHO, { width: 390, height: 844, theme: "dark" });
  // The frame loop is asleep, so the error occurs in its first frame.
  await page.locator("#play[aria-label=Play]").waitFor();
  await run(page, "console.error('<i>text</i>');\nmissing();");
  await shows(page, ".error-line", "missing();");
  await shows(page, ".error-note", "ReferenceError");
  assert.deepEqual(await sticksOut(page), []);
  await press(page, "Console");
  await shows(page, ".code-console li", "<i>text</i>");

  await press(page, "Code");
  await write(page, solution("write-echo"));
  await page.locator("#check-code").click();
  await press(page, /^Next:/);
  await page.waitForURL(/write-raft-election/);
  assert.deepEqual(await page.evaluate(() => JSON.parse(localStorage["faultline.steps"])), { "write-echo": [0] });
});

test("typing triggers no shortcut, and survives a reload, a reset and somebody's link", async (t) => {
  const page = await stage.open(t, ECHO);
  await run(page, "// theirs");
  await page.locator("#share").click();
  await shows(page, ".dialog", "include your code");
  const link = await page.getByRole("textbox", { name: "Link" }).inputValue();
  await page.keyboard.press("Escape");

  await run(page, "// mine");
  await page.keyboard.type(" ?B z");
  await page.reload();
  await shows(page, ".cm-content", "// mine ?B z");
  await choose(page, "Reset to the starter code");
  await shows(page, ".cm-content", "echo_ok");
  await press(page, "Undo");

  await page.goto(link);
  await shows(page, ".cm-content", "// theirs");
  await run(page, "// theirs, edited");
  await press(page, "Open my code");
  await shows(page, ".cm-content", "// mine ?B z");
  await choose(page, "Restore the code of");
  await shows(page, ".cm-content", "// theirs, edited");

  await write(page, "console.error('resumed');");
  await page.goto(`${stage.host.url}/?again${ECHO}`);
  await shows(page, ".code-console", "resumed");
});

test("files can be dropped, added, renamed, deleted and downloaded, even without storage", async (t) => {
  const page = await stage.open(t, ECHO);
  await page.locator(".cm-content").waitFor();
  await page.evaluate(() => {
    Storage.prototype.setItem = () => {
      throw new DOMException("full", "QuotaExceededError");
    };
  });
  const refused = { TypeScript: { "a.ts": "" }, "The largest is a.js": { "a.js": " ".repeat(300_000) }, "No JavaScript": { "a.go": "" } };
  for (const [reason, files] of Object.entries(refused)) {
    await dropFolder(t, page, files);
    await shows(page, ".code-banner", reason);
    assert.deepEqual(await tabs(page), ["main.js"]);
  }
  await dropFolder(t, page, { "server.js": "require('./lib/a');", "lib/a.js": "\nbroken();", "node_modules/b.js": "", ".git/c.js": "", "d.png": "" });
  await shows(page, ".error-line", "broken();");
  await shows(page, ".code-banner", "not saved");
  assert.deepEqual(await tabs(page), ["server.js", "lib/a.js"]);

  await choose(page, "Delete lib/a.js");
  await press(page, "New file");
  await page.keyboard.type("next\n// new");
  await choose(page, "Make it the entry file");
  await choose(page, "Rename");
  await page.keyboard.type("z.js\n");
  assert.deepEqual(await tabs(page), ["z.js", "server.js"]);
  const archive = unzipSync((await download(page, "Download")).bytes);
  assert.equal(Buffer.from(archive["write-echo/z.js"]).toString(), "// new");
});

test("a stage of Raft starts from the code of the stage before, and its hints leave room for it", async (t) => {
  const page = await stage.open(t, "#1.write-raft-election", { width: 1280, height: 720 });
  await run(page, `// My election\n${solution("write-raft")}`);
  await page.goto("about:blank");
  await page.goto(`${stage.host.url}/#1.write-raft-replication`);
  await shows(page, ".cm-content", "// My election");
  await press(page, "Hints");
  await press(page, "Another hint");
  const { height } = await page.locator(".cm-scroller").boundingBox();
  assert(height >= 250, `${height} px`);
});

test("a broken rule of Raft can be followed on the canvas", async (t) => {
  const page = await stage.open(t, "#1.write-raft-election");
  await run(page, solution("write-raft").replace("votedFor !== null || ", ""));
  await press(page, "Check on 30 seeds");
  await shows(page, ".code-card.failed", /Seed 2 fails.*Election Safety/s);
  await page.locator(".code-card.failed").getByRole("button", { name: "Follow" }).click();
  await page.getByRole("button", { name: "Stop following" }).waitFor();
});
