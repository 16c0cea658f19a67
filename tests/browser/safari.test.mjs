// Precautions for Safari and iOS that can be checked without them. engines/ has the tests that run in WebKit.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { useTool } from "./frame.mjs";
import { setUp } from "./harness.mjs";

const ROOT = new URL("../../", import.meta.url);
const stage = await setUp();

const STYLE_FAULTS = {
  "text-decoration takes one value; use its longhands for more": /text-decoration: *[\w-]+ +[\w#.]/,
  "user-select follows -webkit-user-select": /(?<!-webkit-|-webkit-user-select: \w+; )user-select:/,
  "heights use dvh or svh, because vh includes the area under the toolbar": /\dvh\b/,
};
const styleSheets = ["src", "static"]
  .flatMap((folder) => readdirSync(new URL(folder, ROOT), { recursive: true }).map((path) => `${folder}/${path}`))
  .filter((path) => path.endsWith(".css"));

for (const [rule, fault] of Object.entries(STYLE_FAULTS)) {
  test(rule, () => assert.deepEqual(styleSheets.filter((path) => fault.test(readFileSync(new URL(path, ROOT), "utf8"))), []));
}

test("the file picker allows every extension", async (t) => {
  const page = await stage.open(t);
  await useTool(page, "settings", "#edit");
  assert.equal(await page.locator('input[type="file"]').getAttribute("accept"), null);
});

test("on a touch screen, the code editor's text is too large to trigger a zoom", async (t) => {
  const page = await stage.open(t, "#1.write-echo", { width: 390, height: 844, hasTouch: true, isMobile: true });
  assert.equal(await page.locator(".cm-content").evaluate((editor) => getComputedStyle(editor).fontSize), "16px");
});

test("running edited code requests persistent storage once, and the menu explains how to keep a copy", async (t) => {
  const page = await stage.open(t, "#1.write-echo");
  await page.evaluate(() => {
    window.requestCount = 0;
    navigator.storage.persist = async () => {
      window.requestCount++;
      throw new TypeError("denied");
    };
  });
  for (const key of ["Enter", "Control+Enter", "Enter", "Control+Enter"]) await page.locator(".cm-content").press(key);
  assert.equal(await page.evaluate(() => window.requestCount), 1);
  await page.locator("#file-menu").click();
  await page.getByText("Download it to keep a copy.").waitFor();
});
