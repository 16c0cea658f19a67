// The browser storage that release 0.6.0 left after a lesson step, a grown draft and a further part.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { openScenario } from "./frame.mjs";
import { component } from "./gestures.mjs";
import { setUp, started } from "./harness.mjs";

const stage = await setUp();
const fixture = readFileSync(new URL("../fixtures/storage-0.6.0.json", import.meta.url), "utf8");
const stored = JSON.parse(fixture.replaceAll("https://example.org", stage.host.url));

test("the run, the draft and the progress of version 0.6 are read", async (t) => {
  const page = await stage.open(t, "#1.grow", { firstVisit: true, noPoster: true });
  const button = (name) => page.getByRole("button", { name }).first();
  await page.addInitScript(({ local, session }) => {
    Object.assign(localStorage, local);
    // The URL names another run, so the stored one can only come from the storage.
    Object.assign(sessionStorage, session, { "faultline.previous-url": JSON.stringify(location.href) });
  }, stored);
  await page.reload();
  await started(page);
  await component(page, "cache-1").waitFor({ state: "attached" });
  assert.equal(await page.getByText(/differ/).count(), 0);

  await openScenario(page, "chat");
  await button("Lesson").click();
  assert.deepEqual(await page.evaluate(() => JSON.parse(localStorage.getItem("faultline.steps"))), { chat: [5] });
  await button("Build your own").click();
  await button("Edit").click();
  await button("Continue your current draft").click();
  await component(page, "worker-2").waitFor({ state: "attached" });
});
