// A button of the share dialog acts on what was typed last, even if its click comes before the next render.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { setUp } from "./harness.mjs";
import { share } from "./sharing.mjs";

const stage = await setUp();

/** Changes the end of the clip and clicks a button in one task, as a tap on a busy phone does. */
const changeAndClick = (page, end, name) =>
  page.getByRole("button", { name, exact: true }).evaluate((button, end) => {
    const field = button.ownerDocument.querySelector("#film-to");
    field.value = end;
    field.dispatchEvent(new Event("change", { bubbles: true }));
    button.click();
  }, end);

test("a GIF has the interval that was typed last", async (t) => {
  const page = await stage.open(t, "#1~chat.at~2s.speed~1.end", { width: 760, height: 560 });
  await share(page, "Slides");
  await page.locator("#film-from").fill("1.8");
  await page.locator("#film-from").blur();
  const [download] = await Promise.all([page.waitForEvent("download"), changeAndClick(page, "2", "Download GIF")]);
  const frames = await page.evaluate(
    async (data) => {
      const decoder = new ImageDecoder({ type: "image/gif", data: new Uint8Array(data) });
      await Promise.all([decoder.tracks.ready, decoder.completed]);
      return decoder.tracks.selectedTrack.frameCount;
    },
    [...(await readFile(await download.path()))],
  );
  assert.equal(frames, 5);
});

test("a copied snippet has the interval that was typed last", async (t) => {
  const page = await stage.open(t, "#1~chat.at~2s.speed~1.end");
  await share(page, "Slides");
  await page.evaluate(() => (navigator.clipboard.writeText = async (text) => (window.copied = text)));
  await changeAndClick(page, "7.25", "Copy");
  const copied = await page.waitForFunction(() => window.copied);
  assert.match(await copied.jsonValue(), /7\.25|7250/);
});
