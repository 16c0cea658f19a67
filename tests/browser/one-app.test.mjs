// One frame and one memory: the header, the drawer, Back, the mode switch and the front page.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openScenario, openTools } from "./frame.mjs";
import { clock, component, componentIs, pause, press, settled } from "./gestures.mjs";
import { setUp, started, wrong } from "./harness.mjs";

const stage = await setUp();
const DESKTOP = { width: 1280, height: 720, firstVisit: true, noPoster: true };
const PHONE = { ...DESKTOP, width: 390, height: 844, hasTouch: true, isMobile: true };

const button = (page, name) => page.getByRole("button", { name, exact: true });
const nodes = (page) => page.locator("[aria-label=Nodes] [data-x]").allTextContents();
const headerBoxes = (page) => Promise.all([".brand", "#scenario", "#new", ".modes", "#tools", "#share"].map((part) => page.locator(part).boundingBox()));

for (const [name, screen] of Object.entries({ desktop: DESKTOP, phone: PHONE })) {
  test(`the header is the same in a lesson, in Play, in the editor and beside code: ${name}`, async (t) => {
    const page = await stage.open(t, "", screen);
    const first = await headerBoxes(page);
    const screens = {
      ".health": () => page.locator("#mode").click(),
      ".next-goal": () => page.locator("#new").click(),
      "#editor": () => page.locator("#mode").click(),
      ".cm-editor": () => openScenario(page, "write-broadcast"),
      ".drawer": () => openTools(page),
    };
    for (const [part, enter] of Object.entries(screens)) {
      await enter();
      await page.locator(part).waitFor();
      assert.deepEqual(await headerBoxes(page), first, part);
    }
  });
}

test("the drawer leaves a lesson as it is, and can show its hidden parts", async (t) => {
  const page = await stage.open(t, "", DESKTOP);
  await pause(page);
  const before = [await clock(page), await nodes(page)];
  await openTools(page);
  await settled(page);
  assert.deepEqual([await clock(page), await nodes(page)], before);
  assert(await page.locator("#question").isVisible());
  assert.deepEqual(await wrong(page), []);
  await button(page, "Show hidden parts").click();
  await component(page, "supervisor.*").waitFor({ state: "attached" });
  await button(page, "Show hidden parts").click();
  await component(page, "supervisor.*").waitFor({ state: "detached" });
});

test("the switch keeps both runs, Back undoes it, and Start over has an Undo", async (t) => {
  const page = await stage.open(t, "#1~balancing.step~2.end", DESKTOP);
  const guess = page.locator(".answer").nth(1).and(page.locator("[aria-pressed=true]"));
  await page.locator(".answer").nth(1).click();
  await button(page, "Play mode").click();
  await page.locator(".health").waitFor();
  const { width, height } = await page.locator(".stage").boundingBox();
  assert(width * height >= 0.7 * DESKTOP.width * DESKTOP.height);
  await pause(page);
  await press(page, "server-2", "k");
  await button(page, "Lesson").click();
  await guess.waitFor();
  await page.locator(".step-picker", { hasText: "2 of" }).waitFor();
  await button(page, "Play mode").click();
  await componentIs(page, "server-2", "crashed");
  await page.goBack();
  await guess.waitFor();
  await page.goForward();
  await componentIs(page, "server-2", "crashed");
  await button(page, "Start over").click();
  await componentIs(page, "server-2", "up");
  await button(page.locator(".notices"), "Undo").click();
  await componentIs(page, "server-2", "crashed");
});

test("the bare address is the front page, from which Continue and Build your own lead to the grown system", async (t) => {
  const page = await stage.open(t, "", DESKTOP);
  await page.evaluate(() => localStorage.setItem("faultline.mode", "all-controls"));
  assert.equal(await page.locator("#continue").count(), 0);
  await button(page, "Build your own").click();
  await page.getByRole("button", { name: /^Add a part at server/ }).click();
  await page.getByRole("button", { name: /^Balancer/ }).click();
  await openTools(page);
  for (const way of ["#continue", "#new"]) {
    await page.locator(".brand").click();
    await page.locator("#continue").waitFor();
    await started(page);
    assert.equal(await page.locator(".drawer").count(), 0);
    await page.locator(way).click();
    await component(page, "balancer.*").waitFor({ state: "attached" });
  }
});

test("the search returns to a run that was changed", async (t) => {
  const page = await stage.open(t, "#1~balancing.view~playground.end", DESKTOP);
  await page.locator(".health b").first().waitFor();
  await press(page, "server-2", "k");
  await button(page, "Build your own").click();
  await page.locator(".next-goal").waitFor();
  await page.locator("#scenario").click();
  await page.locator(".found li").first().getByText("Back to your run").click();
  await componentIs(page, "server-2", "crashed");
});

test("on a phone, the parts leave the node in sight, and a shared system does not replace the saved one", async (t) => {
  const page = await stage.open(t, "#1.grow", PHONE);
  const plus = page.getByRole("button", { name: /^Add a part at server/ });
  await plus.click();
  assert((await plus.boundingBox()).y + 80 < (await page.locator(".direct-actions").boundingBox()).y);
  await page.getByRole("button", { name: /^Balancer/ }).click();
  await page.waitForURL(/add~balancer/);
  await page.goto(new URL("?shared#1~grow.set~database~add~queue~2s.at~3s.view~playground.end", page.url()).href);
  await component(page, "queue.*").waitFor({ state: "attached" });
  await page.locator(".brand").click();
  await page.locator("#continue").waitFor();
  await openTools(page);
  await button(page, "Build your own").click();
  await component(page, "balancer.*").waitFor({ state: "attached" });
  await page.locator(".next-goal").waitFor();
});
