// Drawing an architecture on the canvas with real gestures, breaking it, and comparing a fix.

import assert from "node:assert/strict";
import { test } from "node:test";
import { useTool } from "./frame.mjs";
import { analyzed } from "./analysis.mjs";
import { screenshot, setUp, wrong } from "./harness.mjs";
import { click, clock, component, notice, place, standAt, sticksOut } from "./gestures.mjs";
import { computed, seekEnded } from "./progress.mjs";
import { sampled } from "./sample.mjs";

const stage = await setUp();

const center = ({ x, y, width, height }) => ({ x: x + width / 2, y: y + height / 2 });

async function drag(page, from, to) {
  await page.mouse.move(from.x, from.y);
  await page.mouse.down();
  await page.mouse.move(to.x, to.y, { steps: 4 });
  await page.mouse.up();
}

const tile = (page, name) => page.locator(".tiles").getByRole("button", { name, exact: true });
const drop = async (page, name, at) => drag(page, center(await tile(page, name).boundingBox()), at);
const heading = (page, text) => page.locator(".selection h3 span").getByText(text, { exact: true }).waitFor();

async function type(field, text) {
  await field.fill(text);
  await field.press("Enter");
}
const setting = (page, label) => page.locator(".selection").getByLabel(label).first();

/** Clicks beyond the middle of an arrow, because the arrows between two columns cross there. */
async function selectArrow(page, from, to) {
  const [a, b] = [await place(page, from), await place(page, to)];
  await page.mouse.click(a.x + 0.6 * (b.x - a.x), a.y + 0.6 * (b.y - a.y));
}

async function newDesign(t, options) {
  const page = await stage.open(t, "", options);
  await useTool(page, "settings", "#edit");
  await page.getByRole("button", { name: "Draw an architecture" }).click();
  await heading(page, "clients");
  return page;
}

const row = async (page, name) => (await page.locator(".comparison tr", { hasText: name }).first().locator("td").allInnerTexts()).map(parseFloat);

test("an outage and its fix take fewer than 20 actions", async (t) => {
  const page = await newDesign(t);
  // A click, a drag or an entry in one field is an action. Opening a new design took two. Seeking stands in for waiting.
  const actions = [
    async () => drop(page, "Load balancer", await place(page, "clients-1")),
    async () => drop(page, "Service", await place(page, "balancer-1")),
    () => page.getByRole("button", { name: "Add a replica" }).click(),
    async () => drop(page, "Cache", await place(page, "api-2")),
    async () => drop(page, "SQL database", await place(page, "api-2")),
    async () => drop(page, "Queue", await place(page, "api-2")),
    async () => drop(page, "Worker", await place(page, "queue-1")),
    () => selectArrow(page, "api-2", "db-1"),
    () => type(setting(page, "Retries"), "3").then(() => standAt(page, 10)),
    () => click(page, "db-1"),
    () => page.locator(".inspector").getByRole("button", { name: /^Slow down/ }).click().then(() => standAt(page, 45)),
    () => useTool(page, "experiment", "#compare"),
    () => selectArrow(page, "api-2", "db-1"),
    () => type(setting(page, "Retry budget"), "0.1"),
    () => page.locator("#share").click(),
  ];
  for (const action of actions) await action();
  t.diagnostic(`${2 + actions.length} actions`);
  assert.ok(2 + actions.length < 20);

  const link = await page.locator("#link-moment").inputValue();
  const fragment = link.slice(link.indexOf("#"));
  await page.keyboard.press("Escape");
  await seekEnded(page, 45);
  assert.equal(Math.floor(await clock(page)), 45);
  await page.locator(".changes").getByText("api → db: retry budget (0.1 = 10%) 0 → 0.1").waitFor();
  await analyzed(page);
  const [outage, fixed] = await row(page, "Goodput");
  assert.ok(outage < 75 && fixed > 90, `goodput ${outage} and ${fixed}`);
  await screenshot(page, "design-compared");
  assert.deepEqual(await wrong(page), []);

  for (const [query, width] of sampled([["", 390], ["?embed=1&autoplay=0", 680]], 2)) {
    const opened = await stage.open(t, query + fragment, { width, height: 700 });
    await computed(opened.locator(".comparison td", { hasText: `${fixed.toFixed(1)}/s` }).first());
    await computed(opened.locator(".comparison td", { hasText: `${outage.toFixed(1)}/s` }).first());
    assert.deepEqual([await opened.locator(".pinned-run canvas, .stage canvas").count(), await sticksOut(opened)], [2, []]);
  }
});

test("components are placed, connected, renamed and moved on the canvas, and undo takes each back", async (t) => {
  const page = await newDesign(t);
  await type(page.getByRole("searchbox"), "postgres");
  const clients = await place(page, "clients-1");
  await drop(page, "SQL database", { x: clients.x + 200, y: clients.y + 60 });
  await type(page.locator(".group-bar input"), "orders db");
  await heading(page, "orders db");

  await drag(page, await place(page, "orders db"), await place(page, "clients-1"));
  await notice(page, "“orders db” cannot call “clients”: clients only send requests.");
  const from = await place(page, "clients-1");
  await drag(page, { x: from.x + 73, y: from.y }, await place(page, "orders db"));
  await heading(page, "clients → orders db");
  await page.locator(".state-view").getByText("Next bottleneck: orders db").waitFor({ state: "attached" });

  await type(setting(page, "Timeout"), "soon");
  await page.locator(".selection .field-of.wrong").getByText("soon").waitFor();
  const undo = () => page.getByRole("button", { name: "Undo edit" }).click();
  await undo();

  const before = await place(page, "orders db");
  await drag(page, before, { x: (await place(page, "clients-1")).x, y: before.y + 110 });
  const [above, moved] = [await place(page, "clients-1"), await place(page, "orders db")];
  assert.ok(moved.x === above.x && moved.y > above.y + 80, "it has joined the clients' tier");
  await undo();
  assert.ok(Math.abs((await place(page, "orders db")).y - before.y) < 2);
  await undo();
  await undo();
  await click(page, "db-1");
  await page.keyboard.press("Delete");
  await component(page, "db-1").waitFor({ state: "detached" });
  await page.keyboard.press("Control+z");
  await component(page, "db-1").waitFor({ state: "attached" });
});

test("a lesson's comparison opens with one click", async (t) => {
  const page = await stage.open(t, "#1~balancing.step~6.end", { firstVisit: true });
  await page.locator("#compare-step").click();
  await page.locator(".changes").getByText("→").first().waitFor();
  await computed(page.locator(".comparison:has(.overlaid path.pinned)"));
  await page.getByRole("button", { name: "End the comparison" }).click();
  await page.locator(".pinned-run").waitFor({ state: "detached" });
});
