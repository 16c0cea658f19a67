// What axe-core says of the page in every state: nothing.

import assert from "node:assert/strict";
import { test } from "node:test";
import { sampledInDevelopment } from "./dist.mjs";
import { setUp, wrong } from "./harness.mjs";
import { sampled } from "./sample.mjs";
import { STATES } from "./states.mjs";

const stage = await setUp();

// In dark colours; language.test.mjs sees the light ones, in Chinese.
for (const [name, link, reach] of sampledInDevelopment(sampled(STATES, 6), 2)) {
  test(name, async (t) => {
    const page = await stage.open(t, link, { theme: "dark" });
    await reach(page);
    assert.deepEqual(await wrong(page), []);
  });
}

for (const theme of sampled(["light", "dark"], 2)) {
  test(`the share dialog, ${theme}`, async (t) => {
    const page = await stage.open(t, "#1~chat.at~3s.end", { theme });
    await page.locator("#share").click();
    await page.getByRole("dialog").waitFor();
    assert.deepEqual(await wrong(page), []);
  });

  test(`a narrow screen, ${theme}`, async (t) => {
    const page = await stage.open(t, "#1~lease.at~3s.pick~buyer-1.end", { theme, width: 390, height: 844 });
    await page.locator("#inspector").waitFor();
    assert.deepEqual(await wrong(page), []);
  });
}

test("what axe looks for, it finds", async (t) => {
  const page = await stage.open(t, "#1~chat.at~3s.end");
  await page.evaluate(() => document.querySelector("#share").parentElement.append(document.createElement("button")));
  assert.match((await wrong(page)).join(), /button-name/);
});
