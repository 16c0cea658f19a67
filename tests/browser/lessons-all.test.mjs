// Every step of the lessons on a phone and on a projector: its question and action fit without scrolling, and so does its result.

import assert from "node:assert/strict";
import { test } from "node:test";
import { sampledInDevelopment } from "./dist.mjs";
import { setUp } from "./harness.mjs";
import { lessonNames as names } from "./lesson-names.mjs";
import { sampled } from "./sample.mjs";
import { settled } from "./gestures.mjs";
import { hurried, playUntil } from "./playback.mjs";

const stage = await setUp();

const SIZES = [
  { width: 1280, height: 720 },
  { width: 390, height: 844 },
];

/** Returns a line for each size at which the step's text needs scrolling or its button is out of sight. */
async function misfits(page, place) {
  const found = [];
  for (const size of SIZES) {
    await page.setViewportSize(size);
    await settled(page);
    await settled(page);
    const problem = await page.evaluate(() => {
      const body = document.querySelector(".step-body");
      const button = document.querySelector("button.act")?.getBoundingClientRect();
      const atButton = button && document.elementFromPoint(button.x + button.width / 2, button.y + button.height / 2);
      // On a phone, a result is scrolled into view, and what surrounds it may need scrolling.
      const result = innerWidth < 760 && document.querySelector('[data-phase="finished"] .outcome')?.getBoundingClientRect();
      const hidden = result ? result.height - body.clientHeight : body.scrollHeight - body.clientHeight;
      if (hidden > 4) return `${hidden} px of text are hidden`;
      return button && !atButton?.closest("button.act") ? "the button is covered" : "";
    });
    if (problem) found.push(`${place}, at ${size.width} px: ${problem}`);
  }
  return found;
}

/** Does what the step asks: guesses wrong where it can, or opens the hints and the solution. */
async function act(page) {
  const answers = page.locator("button.answer");
  if (await answers.count()) await answers.first().click();
  const hint = page.locator(".hints button");
  if (!(await hint.count())) return page.locator("button.act").click();
  while ((await hint.innerText()) !== "Show a solution") await hint.click();
  await hint.click();
}

test("the pictures have the room that `faultline lesson` checks them in", async (t) => {
  const page = await stage.open(t, "", { firstVisit: true });
  await page.getByRole("button", { name: "Kill", exact: true }).click();
  await page.locator("#skip-ahead").click();
  await page.locator(".answer.right").waitFor();
  // These are `SCREENS` in src/cli/lesson/attempts.rs.
  for (const [index, expected] of [[934, 620], [390, 394]].entries()) {
    await page.setViewportSize(SIZES[index]);
    await settled(page);
    const [canvas, panel] = [await page.locator(".stage").boundingBox(), await page.locator(".evidence-panel").boundingBox()];
    const room = [canvas.width, panel.y + panel.height - canvas.y];
    assert(room.every((length, axis) => length >= expected[axis] && length < expected[axis] + 16), `${room} instead of ${expected}`);
  }
});

for (const name of sampledInDevelopment(sampled(names, 36, 9), 2)) {
  test(`every step fits and reaches its result: ${name}`, { timeout: 600_000 }, async (t) => {
    const page = await stage.open(t, `#1.${name}`, { firstVisit: true, ...SIZES[1] });
    const picker = page.locator(".step-picker select");
    await picker.waitFor();
    const found = [];
    for (let index = 0; index < (await picker.locator("option").count()) - 1; index += 1) {
      await picker.selectOption({ index });
      await hurried(page, () => page.getByText("The run will pause").waitFor({ state: "detached" }));
      found.push(...(await misfits(page, `step ${index + 1}`)));
      await act(page);
      await playUntil(page.locator(".answer.right, .remark.solved, .steps .next.primary").first());
      found.push(...(await misfits(page, `the result of step ${index + 1}`)));
    }
    assert.deepEqual(found, []);
  });
}
