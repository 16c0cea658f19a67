// The header: what the scenario is called and whether it holds can be read at every width; the rest is in the drawer.

import assert from "node:assert/strict";
import { test } from "node:test";
import { screenshot, setUp } from "./harness.mjs";
import { seldom } from "./gestures.mjs";

const stage = await setUp();

/** How many pixels the title of the scenario has, and what of the verdict is cut. */
const legible = (page) =>
  page.evaluate(() => {
    const [title, verdict] = [document.querySelector("#scenario"), document.querySelector("#verdict")];
    const words = document.createRange();
    words.selectNodeContents(verdict);
    const { left, right, width } = words.getBoundingClientRect();
    const box = verdict.getBoundingClientRect();
    return { title: title.clientWidth, cut: width === 0 || left < box.left - 1 || right > box.right + 1 };
  });

for (const [name, link] of [["holds", "#1~scaling.at~2s.end"], ["is broken", "#1~chat.with~acknowledge~before-store.kill~sender-1~2s.kill~sender-2~3s.at~8s.end"]]) {
  test(`the title and the verdict can be read at every width: it ${name}`, async (t) => {
    const page = await stage.open(t, link);
    await page.locator(name === "holds" ? "#verdict.well" : "#verdict.broken").waitFor();
    for (const width of [320, 360, 390, 430, 490, 768, 1024, 1440]) {
      await page.setViewportSize({ width, height: 800 });
      await page.waitForFunction((width) => innerWidth === width, width);
      const { title, cut } = await legible(page);
      assert(title >= 110, `the title has ${title} pixels of ${width}`);
      assert.equal(cut, false, `the verdict is cut at ${width} pixels`);
      await screenshot(page, `header-${width}-${name.replace(" ", "-")}`);
    }
  });
}

test("the settings are in the drawer, for keys too", async (t) => {
  const page = await stage.open(t, "#1~chat.at~2s.end");
  await page.locator("#tab-inspect").press("ArrowLeft");
  await page.locator("#tab-experiment[aria-selected=true]:focus").press("ArrowLeft");
  await page.locator("#keys").press("Enter");
  await page.getByRole("dialog", { name: "Shortcuts and legend" }).waitFor();
  await page.keyboard.press("Escape");
  await seldom(page, "#theme");
  await page.locator("html[data-theme=dark]").waitFor();
  const seed = await page.locator("#reseed kbd").textContent();
  await page.locator("#reseed").click();
  await page.locator("#reseed kbd").filter({ hasNotText: new RegExp(`^${seed}$`) }).waitFor();
});
