// Every lesson from its first step to its last, as somebody goes through it who lets the page show what they do not do
// themselves: each task is there to be done, and ticks.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setUp } from "./harness.mjs";
import { sampledScenarios } from "./sample.mjs";

const stage = await setUp();

/** How many pictures of the page a task may take at a hundred times the speed: most take a few. */
const PATIENCE = 1_500;
/** After how many somebody asks to be shown it once more: when it is asked for is part of a run's luck. */
const AGAIN = 300;

/** In the page: goes through the lesson that is open; the tasks that did not tick. */
const learn = async ([patience, again]) => {
  const drawn = () => new Promise((then) => requestAnimationFrame(then));
  const left = [];
  for (;;) {
    const count = document.querySelector(".lesson .count").textContent;
    const tasks = document.querySelectorAll(".tasks li").length;
    for (let task = 0; task < tasks; task += 1) {
      const line = () => document.querySelectorAll(".tasks li")[task];
      let asked = -again;
      let frames = 0;
      for (; !line().classList.contains("done") && frames < patience; frames += 1) {
        const show = line().querySelector(".show");
        if (show && frames - asked >= again) {
          show.click();
          asked = frames;
        }
        await drawn();
      }
      if (frames === patience) left.push(`${count}: ${line().textContent}`);
    }
    const next = document.querySelector(".steps .next");
    if (next.ariaDisabled === "true" || next.textContent.startsWith("Next: ")) return left;
    next.click();
    while (document.querySelector(".lesson .count").textContent === count) await drawn();
  }
};

test("every task of every lesson can be done, and ticks", { timeout: 900_000 }, async (t) => {
  const page = await stage.open(t, "", { width: 1024, height: 768, reducedMotion: true });
  const names = await sampledScenarios(page);
  const left = [];
  for (const name of names) {
    await page.locator("#scenario").selectOption(name);
    await page.waitForFunction((name) => document.querySelector("#scenario").value === name, name);
    await page.locator("#speed").selectOption("100×");
    left.push(...(await page.evaluate(learn, [PATIENCE, AGAIN])));
  }
  assert.deepEqual(left, []);
});
