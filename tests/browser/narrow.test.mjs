// The page on a phone, and at every width between a phone's and a wall's.

import assert from "node:assert/strict";
import { test } from "node:test";
import { useTool } from "./frame.mjs";
import { sampledInDevelopment } from "./dist.mjs";
import { screenshot, setUp } from "./harness.mjs";
import { clockPasses, componentIs, place, seldom, spot, standAt, sticksOut } from "./gestures.mjs";
import { openWithTasks } from "./task-lesson.mjs";

const stage = await setUp();

const PHONE = { width: 390, height: 844, hasTouch: true, isMobile: true };

for (const theme of sampledInDevelopment(["light", "dark"], 2)) {
  test(`nothing sticks out at any width, ${theme}`, async (t) => {
    const page = await stage.open(t, "", { theme });
    await clockPasses(page, 0.2);
    // In light colours as a language reads that is written from right to left.
    const dir = theme === "light" ? "rtl" : "ltr";
    await page.evaluate((dir) => (document.documentElement.dir = dir), dir);
    for (const width of [320, 390, 768, 1024, 1440, 3840]) {
      await page.setViewportSize({ width, height: width < 500 ? 760 : width > 2000 ? 2160 : 800 });
      await page.waitForFunction(() => document.querySelector(".stage canvas").clientWidth <= innerWidth);
      assert.deepEqual(await sticksOut(page), [], `what leaves the window at ${width} pixels, ${dir}`);
      await screenshot(page, `page-${width}-${theme}`);
    }
  });
}

test("on a phone, tabs switch the panels", async (t) => {
  const page = await stage.open(t, "", PHONE);
  const panels = { Inspect: ".state-view", Settings: ".dials", Charts: ".vitals", Events: ".log-panel" };
  for (const [tab, panel] of Object.entries(panels)) {
    await page.getByRole("tab", { name: tab }).tap();
    await page.locator(panel).waitFor();
    await page.getByRole("tab", { name: tab, selected: true }).waitFor();
    for (const other of Object.values(panels)) {
      assert.equal(await page.locator(other).isVisible(), other === panel, `${other} while ${tab} is chosen`);
    }
    await screenshot(page, `phone-${tab.toLowerCase()}`);
  }
});

test("on a phone, a tap selects and a long press opens the menu", async (t) => {
  const page = await openWithTasks(stage, t, "#1~chat.step~2.at~1s.end", PHONE);
  await standAt(page, 2);
  const tapped = await place(page, "gateway-2");
  await page.touchscreen.tap(tapped.x, tapped.y);
  await page.locator("#inspector").getByRole("heading", { name: /gateway-2/ }).waitFor();
  await page.keyboard.press("Escape");

  const { x, y } = await place(page, "gateway-1");
  const touch = await page.context().newCDPSession(page);
  const finger = (type, ...touchPoints) => touch.send("Input.dispatchTouchEvent", { type, touchPoints });
  await finger("touchStart", { x, y });
  const menu = page.getByRole("menu");
  await menu.waitFor();
  await finger("touchEnd");
  await screenshot(page, "phone-menu");
  await menu.getByRole("menuitem", { name: "Kill", exact: true }).tap();
  await menu.waitFor({ state: "detached" });
  await componentIs(page, "gateway-1", "crashed");

  // A finger that moves means to pan, not to press.
  const before = (await spot(page, "gateway-1")).x;
  const canvas = await page.locator(".stage canvas").boundingBox();
  const ground = { x: 200, y: canvas.y + canvas.height - 72 };
  await finger("touchStart", ground);
  await finger("touchMove", { x: ground.x + 40, y: ground.y });
  await finger("touchEnd");
  await seldom(page, "#theme"); // whatever is done refreshes the places
  await page.locator("html[data-theme=dark]").waitFor();
  assert.notEqual((await spot(page, "gateway-1")).x, before);
  assert.equal(await menu.count(), 0);
});

test("on a phone, each step of tasks begins at its top", async (t) => {
  const page = await openWithTasks(stage, t, "#1~chat.at~1s.end", PHONE);
  const scrolled = () => page.locator("aside.lesson").evaluate((panel) => panel.scrollTop);
  const toTop = () => page.waitForFunction(() => document.querySelector("aside.lesson").scrollTop === 0);
  await page.locator("#tools").tap();
  await page.locator(".lesson .summary").scrollIntoViewIfNeeded();
  assert((await scrolled()) > 0);
  assert.equal(await page.locator("header.top").evaluate((header) => header.getBoundingClientRect().top), 0, "and nothing else moves");
  await page.getByRole("button", { name: "Next →", exact: true }).tap();
  await page.locator(".count", { hasText: "2 of 7" }).waitFor();
  await toTop();
});

test("on a phone, a dial stands beside the task that speaks of it, and a finger hits its values", async (t) => {
  const page = await stage.open(t, "#1~overload.step~5.end", { ...PHONE, firstVisit: true });
  const dial = page.locator(".lesson .field", { hasText: "Max queue length" });
  await dial.scrollIntoViewIfNeeded();
  const more = dial.locator(".beside", { hasText: "+" });
  const { width, height } = await more.boundingBox();
  assert(width >= 36 && height >= 36, `${width} × ${height}`);
  assert.equal(await dial.locator(".now").innerText(), "0");
  await more.tap();
  await dial.locator(".now", { hasText: /^[1-9]/ }).waitFor();
  await dial.locator(".beside", { hasText: "−" }).tap();
  await dial.locator(".now", { hasText: /^0/ }).waitFor();
  await screenshot(page, "phone-dial");
});

test("two fingers zoom about the point between them", async (t) => {
  const page = await stage.open(t, "", PHONE);
  await standAt(page, 2);
  const [one, other] = [await place(page, "gateway-1"), await place(page, "client-1")];
  const [left, right] = one.x < other.x ? [one, other] : [other, one];
  const apart = right.x - left.x;
  const touch = await page.context().newCDPSession(page);
  const fingers = (type, ...places) =>
    touch.send("Input.dispatchTouchEvent", { type, touchPoints: places.map(({ x, y }, id) => ({ x, y, id })) });
  // The fingers stand on the ground between the two, and move as far again apart.
  const middle = { x: (left.x + right.x) / 2, y: left.y + 40 };
  const at = (dx) => ({ x: middle.x + dx, y: middle.y });
  await fingers("touchStart", at(-20));
  await fingers("touchStart", at(-20), at(20));
  await fingers("touchMove", at(-30), at(20));
  await fingers("touchMove", at(-30), at(30));
  await fingers("touchEnd");
  await seldom(page, "#theme"); // whatever is done refreshes the places
  await page.locator("html[data-theme=dark]").waitFor();
  const [l, r] = [await place(page, "gateway-1"), await place(page, "client-1")].sort((a, b) => a.x - b.x);
  const wider = (r.x - l.x) / apart;
  assert(Math.abs(wider - 1.5) < 0.06, `from 40 to 60 pixels is half as much again: ${wider}`);
  assert(Math.abs((l.x + r.x) / 2 - middle.x) < 4, "what was between the fingers stays there");
});

test("on a phone whose browser shows its bars, each component can be hit, and one view is seen at a time", async (t) => {
  const page = await stage.open(t, "#1~raft.at~2s.end", { ...PHONE, height: 664 });
  await standAt(page, 2);
  const { x, y } = await place(page, "server-3");
  await page.touchscreen.tap(x, y);
  await page.locator(".direct-actions").getByRole("button", { name: "Kill" }).tap();
  await componentIs(page, "server-3", "crashed");

  for (const [tab, pane] of [["events", "space-time"], ["charts", "charts"], ["events", "trace"]]) {
    await useTool(page, tab, `#view-${pane}`);
    await page.locator(`.pane-${pane}`).waitFor();
    assert.equal(await page.locator(".pane").count(), 1, pane);
    await page.locator(".pane header > .icon").tap();
  }
});
