// The story on the canvas: skipping to a result, watching it again, and following a request.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setUp, wrong } from "./harness.mjs";
import { click, clock, place } from "./gestures.mjs";
import { playUntil } from "./playback.mjs";

const stage = await setUp();

const button = (page, name) => page.getByRole("button", { name, exact: true });

test("a result is held at its evidence, and can be watched again", async (t) => {
  const page = await stage.open(t, "#1~cache.step~3.end", { firstVisit: true });
  await button(page, "Let it expire").click();
  await button(page, "Skip to the result").click();
  await page.getByText(/paused at event \d/).waitFor();
  const held = await clock(page);
  await page.getByRole("list", { name: "What led here" }).getByText("The copy expires").waitFor();
  await button(page, "↺ Watch it again").click();
  await page.getByText(/slowed \d+×/).waitFor();
  assert((await clock(page)) < held);
  await playUntil(page.getByText(/paused at event \d/));
  assert.equal(await clock(page), held);
  assert.deepEqual(await wrong(page), []);
});

test("the button of the first screen covers no link", async (t) => {
  const page = await stage.open(t, "", { firstVisit: true, width: 1280, height: 720 });
  const box = await button(page, "Kill").boundingBox();
  const server = await place(page, "server-1");
  assert(box.y + box.height < server.y - 20 || box.y > server.y + 20, "the links of the server are level with it");
});

test("a client's request is followed, and its link follows it too", async (t) => {
  const page = await stage.open(t, "#1~overload.at~2s.end");
  await click(page, "clients");
  await button(page, "Follow").first().click();
  await button(page, "Stop following").waitFor();
  await playUntil(page.locator("#play[aria-label=Play]"));
  const end = await clock(page);
  await page.locator("#share").click();
  const reader = await stage.open(t, new URL(await page.locator("#link-moment").inputValue()).hash, { firstVisit: true });
  await reader.getByText(/slowed \d+×/).waitFor();
  await playUntil(reader.locator("#play[aria-label=Play]"));
  assert.equal(await clock(reader), end);
});
