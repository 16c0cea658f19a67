// A hunt for a failure: a click finds what breaks a promise, shows it, and another leads back.

import assert from "node:assert/strict";
import { test } from "node:test";
import { useTool } from "./frame.mjs";
import { setUp } from "./harness.mjs";
import { clock, later, notice } from "./gestures.mjs";

const stage = await setUp();

test("a hunt finds the one fault that loses a message, and leads back to where one was", async (t) => {
  const page = await stage.open(t, "#1~chat.with~acknowledge~before-store.end");
  await later(page, 1);
  await page.locator("#play[aria-label=Pause]").click();
  const before = await clock(page);
  await useTool(page, "experiment", "#hunt");
  await notice(page, /Found a violation in run \d+\. The violation needs 1 fault: /);
  await page.locator("#verdict.broken").waitFor();
  await page.getByRole("button", { name: "Back to your run" }).click();
  await page.locator("#verdict:not(.broken)").waitFor();
  assert.equal(await clock(page), before);
});
