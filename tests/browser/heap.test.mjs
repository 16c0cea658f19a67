// Memory comes to a stand: after it has run for a while, running on and going to and fro want no more of it.

import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { test } from "node:test";
import { setUp } from "./harness.mjs";
import { keepMemory, memory, runOn, seek } from "./heap.mjs";

const stage = await setUp();

test("what was seen and left is let go", async (t) => {
  const page = await stage.goto(t, "about:blank");
  await page.addInitScript(keepMemory);
  await page.goto(`${stage.host.url}/#1~chat.at~1s.end`);
  await page.locator("#play[aria-label=Play]").waitFor();
  // The page prefetches the other scenarios after a few seconds, which must not fall between the two measurements.
  const scenarios = readdirSync(new URL("../../static/scenarios", import.meta.url)).map((file) => file.replace(".toml", ""));
  await page.evaluate((names) => faultlineLoadScenarios(names, false), scenarios.join(" "));
  const round = async () => {
    await runOn(page, 20);
    await seek(page, 20);
    return memory(page);
  };
  await round();
  const before = await round();
  const after = await round();
  // Keyframes of a longer run are kept, up to a budget; panels and pictures are not.
  assert(after.wasm - before.wasm <= 8, `wasm: ${before.wasm} MB, then ${after.wasm}`);
  assert(after.scripts - before.scripts <= 0.5, `scripts: ${before.scripts} MB, then ${after.scripts}`);
  assert(after.nodes - before.nodes <= 2000, `DOM nodes: ${before.nodes}, then ${after.nodes}`);
});
