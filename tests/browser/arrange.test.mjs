// Components are arranged in another way, and a link shows them so; from afar groups are one shape.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openTab } from "./frame.mjs";
import { setUp } from "./harness.mjs";
import { spot, standAt } from "./gestures.mjs";

const stage = await setUp();

/** Chooses one of the stage's arrangements. */
async function arrange(page, words) {
  await openTab(page, "settings");
  await page.getByRole("button", { name: "Arrange" }).click();
  await page.getByRole("menuitem", { name: words }).click();
}

test("another arrangement is chosen, shared, and given back", async (t) => {
  const page = await stage.open(t);
  await standAt(page, 2);
  const first = await spot(page, "gateway-1");
  await arrange(page, "Rings");
  const second = await spot(page, "gateway-1");
  assert.notDeepEqual(second, first);
  await page.locator("#share").click();
  const link = await page.locator("#link-moment").inputValue();
  assert.match(link, /\.layout~ring\./);
  await page.keyboard.press("Escape");
  const other = await stage.open(t, link.slice(link.indexOf("#")));
  assert.deepEqual(await spot(other, "gateway-1"), second);
  await arrange(page, "Tiers");
  assert.deepEqual(await spot(page, "gateway-1"), first);
});

test("the stage itself has a menu, by the right button and by the keyboard; what it cannot do is told", async (t) => {
  const page = await stage.open(t);
  await standAt(page, 1);
  const canvas = page.locator(".stage canvas");
  const { width, height } = await canvas.boundingBox();
  await canvas.click({ button: "right", position: { x: width - 8, y: height / 2 } });
  const map = page.getByRole("menuitem", { name: "Map of zones" });
  await map.waitFor();
  assert.equal(await map.getAttribute("aria-disabled"), "true");
  assert.match(await map.getAttribute("title"), /no zones/);
  await page.keyboard.press("Escape");
  await canvas.focus();
  await page.keyboard.press("m");
  await map.waitFor();
});
