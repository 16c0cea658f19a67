// The page that `faultline test -o run.html` writes, opened as a file.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { pathToFileURL } from "node:url";
import { launch, wrong } from "./harness.mjs";
import { BINARY } from "./binary.mjs";

const PROGRAM = "--bin node tests/code/programs/process.cjs";
const browser = await launch();
after(() => browser.close());

/** Runs a test, and returns its page and its result. */
async function open(t, options, context = {}) {
  const folder = mkdtempSync(join(tmpdir(), "faultline-"));
  const file = join(folder, "run.html");
  const { stdout } = spawnSync(BINARY, ["test", "--json", "--seed", "1", "-o", file, ...options.split(" ")]);
  const page = await browser.newPage(context);
  const errors = [];
  page.on("pageerror", (error) => errors.push(error));
  t.after(async () => {
    await page.close();
    rmSync(folder, { recursive: true });
    assert.deepEqual(errors, []);
  });
  await page.goto(pathToFileURL(file).href);
  return { page, result: JSON.parse(stdout), text: (selector) => page.locator(selector).textContent() };
}

test("it opens at the lost message, and leads to the failure and back", async (t) => {
  const { page, result, text } = await open(t, `-w broadcast --node-count 3 --time-limit 3 --rate 50 --nemesis partition ${PROGRAM} no-retry`);
  assert.ok((await text("header")).includes(result.violation.message));
  assert.match(await text("#event"), /^Lost \(the link to n\d is cut\)/);
  await page.getByRole("button", { name: "Failure" }).click();
  assert.equal(await text("#event"), "The violation is detected.");
  assert.equal(await text("#log-nodes [aria-pressed=true]"), result.violation.node);
  assert.match(await text("#log"), /received init from c0[^]*received read/);
  assert.equal(await text("#faults"), "no active fault");

  await page.getByRole("button", { name: /lost from/ }).first().click();
  const loss = await text("#event");
  assert.match(loss, /^Lost \(the link to n\d is cut\)/);
  assert.match(await text("#faults"), /links? cut/);
  const { x, y, width, height } = await page.locator("#diagram .current").boundingBox();
  await page.keyboard.press("ArrowLeft");
  assert.notEqual(await text("#event"), loss);
  await page.mouse.click(x + width / 2, y + height / 2);
  assert.equal(await text("#event"), loss);

  await page.getByRole("button", { name: "Play" }).click();
  await page.locator("#event", { hasText: "Delivered" }).waitFor();
  await page.getByRole("button", { name: "Failure" }).click();
  assert.equal(await text("#event"), "The violation is detected.");
  assert.deepEqual(await wrong(page), []);
});

test("it opens at the last transaction of a cycle, and the status hides no node of a large ring", async (t) => {
  const { page, text } = await open(t, "-w txn-rw-register --node-count 25 --rate 100 --consistency-models serializable --js tests/code/programs/process.cjs");
  const last = page.locator("#evidence button").last();
  assert.equal(await last.getAttribute("aria-pressed"), "true");
  assert.match(await last.textContent(), new RegExp(`receives from ${await text("#log-nodes [aria-pressed=true]")}:`));
  const boxOf = (locator) => locator.evaluate((element) => DOMRect.fromRect(element.getBBox()).toJSON());
  const label = await boxOf(page.locator("#cluster .alert"));
  for (const name of await page.locator("#cluster text:not(.alert)").all()) {
    const box = await boxOf(name);
    const overlaps = (axis, size) => box[axis] < label[axis] + label[size] && label[axis] < box[axis] + box[size];
    assert.ok(!overlaps("x", "width") || !overlaps("y", "height"), await name.textContent());
  }
});

test("a program's output stays text, and fits a phone", async (t) => {
  const { page, text } = await open(t, `-w echo --node-count 1 ${PROGRAM} markup`, { viewport: { width: 390, height: 844 }, colorScheme: "dark" });
  assert.match(await text("header"), /<\/script><img src=x>/);
  assert.match(await text("#log"), /<!--<script><img src=x> echo/);
  assert.equal(await page.locator("img").count(), 0);
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 390);
  assert.deepEqual(await wrong(page), []);
});

test("a long run says which part the file has", async (t) => {
  const { text } = await open(t, "-w echo --node-count 2 --rate 1000 --time-limit 6 --js tests/code/programs/process.cjs");
  assert.match(await text("h1"), /^PASSED/);
  assert.match(await text("#coverage"), /covers the whole run.* from 0\.000 s to [\d.]+ s and [1-5]\.\d+ s to \d+\.\d+ s\.$/);
  assert.match(await text("#log"), /\d+ lines are not in this file/);
});
