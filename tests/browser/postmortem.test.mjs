// From a diagram to a report, and the fault bars and regions on the way, with real gestures.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { openTools, useTool } from "./frame.mjs";
import { reported } from "./analysis.mjs";
import { click, componentIs, notice, pause, place, standAt, sticksOut } from "./gestures.mjs";
import { screenshot, setUp, wrong } from "./harness.mjs";
import { computed } from "./progress.mjs";

const stage = await setUp();
const OPTIONS = { permissions: ["clipboard-read", "clipboard-write"], width: 1440, height: 900, firstVisit: true };
const SHOP = `flowchart LR
  U((Users)) --> LB[nginx] --> API["Orders x3"]
  API --> DB[(Postgres)] & P{{Stripe}}`;

async function paste(page) {
  await page.evaluate((text) => navigator.clipboard.writeText(text), SHOP);
  await page.keyboard.press("ControlOrMeta+V");
  await componentIs(page, "Stripe", "up");
  await openTools(page);
}

async function pointIn(locator) {
  await locator.scrollIntoViewIfNeeded();
  const { x, y, width, height } = await locator.boundingBox();
  return { x: x + width / 2, y: y + height / 2 };
}

async function drag(page, from, to) {
  await page.mouse.move(from.x, from.y);
  await page.mouse.down();
  await page.mouse.move(to.x, to.y, { steps: 4 });
  await page.mouse.up();
}

const type = (field, text) => field.fill(text).then(() => field.press("Enter"));
const button = (page, name) => page.locator("#editor").getByRole("button", { name, exact: true });
const bar = (page, name) => page.locator(".fault-bars").getByRole("group", { name });

test("paste, break, fix and a before-and-after report take at most 12 actions", async (t) => {
  const page = await stage.open(t, "", OPTIONS);
  let saved;
  const save = async () => {
    [saved] = await Promise.all([page.waitForEvent("download"), page.locator("#report-html").click()]);
  };
  // A paste, a click or an entry in one field is an action. Seeking stands in for waiting.
  const actions = [
    () => paste(page).then(() => standAt(page, 5)),
    () => click(page, "Stripe"),
    () => button(page, "Slow for 20 s").click().then(() => standAt(page, 10)),
    () => click(page, "Orders-1"),
    () => button(page, "→ Stripe").click(),
    () => type(page.locator(".selection").getByLabel("Timeout").first(), "200ms"),
    () => page.locator(".selection").getByLabel("Ignore failures").check(),
    () => useTool(page, "experiment", "#compare"),
    () => page.locator("#report").click().then(() => reported(page)),
    save,
  ];
  for (const action of actions) await action();
  t.diagnostic(`${actions.length} actions`);
  assert.ok(actions.length <= 12);

  const report = readFileSync(await saved.path(), "utf8");
  for (const part of [/slow stripe ×10/i, /200 ?ms/, /Time to recover/, /<svg/]) assert.match(report, part);
  await screenshot(page, "postmortem");
  const opened = await stage.open(t, /(#1z~[^"<]+)"[^>]*>Open the comparison/.exec(report)[1], { firstVisit: true });
  await computed(bar(opened, "slow stripe ×10, 5–25 s"));
  await computed(opened.locator(".comparison tr.better", { hasText: "Goodput" }));
  await opened.getByRole("button", { name: "Edit", exact: true }).click();
  await opened.locator(".tiles").waitFor();
  assert.equal(await opened.locator(".pinned-run, .fault-bar").count(), 2);
});

test("a fault's bar is moved, resized, kept across edits, deleted and restored", async (t) => {
  const page = await stage.open(t, "", OPTIONS);
  await paste(page);
  await standAt(page, 2);
  await click(page, "Postgres");
  await button(page, "Down for 20 s").click();
  await componentIs(page, "Postgres", "crashed");
  const second = (await page.locator(".fault-bars").boundingBox()).width / 60;
  const dragBy = async (locator, seconds) => {
    const from = await pointIn(locator);
    await drag(page, from, { ...from, x: from.x + seconds * second });
  };
  await dragBy(bar(page, "kill postgres, 2–22 s"), 8);
  await componentIs(page, "Postgres", "up");
  await dragBy(bar(page, "10–30 s").locator(".end"), -15);
  await dragBy(bar(page, "10–15 s").locator(".start"), -9);
  await bar(page, "1–15 s").press("Shift+ArrowLeft");
  await type(page.locator(".group-bar input"), "db");
  await componentIs(page, "db-1", "crashed");
  await screenshot(page, "fault-bars");
  assert.deepEqual(await wrong(page), []);
  await bar(page, "kill db, 1–14 s").getByRole("button", { name: "Delete this fault" }).click();
  await componentIs(page, "db-1", "up");
  await page.locator(".stage canvas").press("z");
  await bar(page, "kill db, 1–14 s").waitFor();
});

test("two regions are drawn and filled, and the users of a lost one survive", async (t) => {
  const page = await stage.open(t, "", { ...OPTIONS, theme: "dark" });
  await paste(page);
  await pause(page);
  await page.getByRole("searchbox").fill("region");
  for (const node of ["nginx", "Postgres"]) await drag(page, await pointIn(button(page, "Region")), await place(page, node));
  const inFirst = { x: (await place(page, "Postgres")).x, y: (await place(page, "nginx")).y };
  await drag(page, await place(page, "Users"), inFirst);
  const delay = page.getByLabel("Round trip region1 ↔ region2");
  await type(delay, "far");
  await notice(page, 'found "far"');
  await type(delay, "120");
  await click(page, "Orders-1");
  for (const name of ["region1", "region2"]) await page.getByRole("checkbox", { name }).check();
  assert.equal(await delay.inputValue(), "120ms");
  await click(page, "Users");
  assert.ok(await page.getByRole("checkbox", { name: "region1" }).isChecked());

  await page.locator(".regions").getByRole("group", { name: "region1" }).getByRole("button", { name: "Down for 20 s" }).click();
  await componentIs(page, "Orders-1", "crashed");
  for (const name of ["Users", "Orders-2"]) await componentIs(page, name, "up");
  await screenshot(page, "regions");
  assert.deepEqual(await wrong(page), []);
  await page.setViewportSize({ width: 390, height: 844 });
  await screenshot(page, "regions-phone");
  assert.deepEqual(await sticksOut(page), []);
});
