// The way through the course: the question on the loading screen, Continue, Next, and sharing a step.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openTools } from "./frame.mjs";
import { setUp, started } from "./harness.mjs";
import { download, share } from "./sharing.mjs";
import { sampled } from "./sample.mjs";

const stage = await setUp();

const button = (page, name) => page.getByRole("button", { name, exact: true });
const heading = (page, name) => page.getByRole("heading", { name, exact: true }).waitFor();

/** Opens a page whose engine arrives only when the returned function is called. */
async function openWithoutEngine(t, path, options) {
  const page = await stage.goto(t, "about:blank", { firstVisit: true, ...options });
  let release;
  const released = new Promise((resolve) => (release = resolve));
  await page.route(/_bg\.wasm/, (route) => released.then(() => route.continue()));
  await page.goto(`${stage.host.url}/${path}`, { waitUntil: "commit" });
  await page.locator("#boot .answer").first().waitFor();
  await page.waitForFunction(() => window.faultlineFont);
  return { page, release };
}

const boxes = (page) =>
  page.locator(".step h2, .setup, .question, .answer").evaluateAll((parts) => parts.map((part) => [part.textContent, part.getBoundingClientRect().toJSON()]));

for (const [path, width, height] of sampled([
  ["", 1280, 720],
  ["", 390, 844],
  ["#1~cache.step~3.end", 1440, 900],
  ["#1~raft.step~1.end", 390, 844],
  ["?embed=1&lesson=1#1.two-phase-commit", 680, 720],
], 4)) {
  test(`a guess before the engine arrives is kept, and the text does not move: /${path} at ${width} px`, async (t) => {
    const { page, release } = await openWithoutEngine(t, path, { width, height });
    await page.locator(".answer").nth(1).click();
    const before = await boxes(page);
    release();
    await started(page);
    await page.locator(".answer:focus").waitFor();
    assert.equal(await page.locator(".answer").nth(1).getAttribute("aria-pressed"), "true");
    const after = await boxes(page);
    assert.deepEqual(after.map(([text]) => text), before.map(([text]) => text));
    // Layout rounds each text node to 1/64 px, and the two pages split their text differently.
    for (const [index, [text, box]] of after.entries())
      for (const side of ["left", "top", "right", "bottom"]) assert(Math.abs(box[side] - before[index][1][side]) < 0.1, `${side} of ${text}`);
  });
}

test("the question is there before the engine in another language and theme", async (t) => {
  const { page } = await openWithoutEngine(t, "?lang=zh-Hans&theme=dark#1.raft", { theme: "light" });
  for (const text of await page.locator(".step :is(h2, p, button)").allTextContents()) assert.match(text, /^[^*{|]*\p{Script=Han}[^*{|]*$/u);
  assert.equal(await page.locator("body").evaluate((body) => getComputedStyle(body).backgroundColor), "rgb(16, 21, 28)");
});

test("a press on the step's button before the engine arrives takes effect", async (t) => {
  const { page, release } = await openWithoutEngine(t, "", { width: 390, height: 844 });
  await button(page, "Kill").click();
  release();
  await button(page, "Skip to the result").click();
  await page.locator(".answer.right").waitFor();
});

test("the gallery continues after the furthest step, as a lesson even if the tools were open", async (t) => {
  const page = await stage.goto(t, `${stage.host.url}/gallery.html`, { firstVisit: true });
  await page.getByRole("link", { name: "Start the course" }).click();
  await started(page);
  await button(page, "Kill").click();
  await button(page, "Skip to the result").click();
  await page.locator(".answer.right").waitFor();
  await page.locator(".setup").waitFor();
  await openTools(page);
  await page.goto(`${stage.host.url}/gallery.html`);
  await page.getByRole("link", { name: "Continue: Chat service" }).click();
  await started(page);
  await heading(page, "Add a server");
  await button(page, "Play mode").waitFor();
});

test("Next moves the focus to the new step, and from the last one to the next lesson", async (t) => {
  const page = await stage.open(t, "#1~chat.step~99.end", { firstVisit: true, width: 390, height: 844 });
  await page.locator(".steps .next").focus();
  await page.keyboard.press("Enter");
  await heading(page, "What is a distributed system?");
  await page.locator(".step h2:focus").waitFor();
  assert((await page.locator("#scenario").boundingBox()).width > 100, "a phone shows the lesson's name");
});

test("the keyboard goes from an answer to the action, and from there to Next", async (t) => {
  const page = await stage.open(t, "", { firstVisit: true });
  await page.locator(".callout > .act").waitFor();
  await page.locator(".answer").first().press("Enter");
  await page.locator(".act:focus").press("Enter");
  await page.locator(".outcome:focus").waitFor({ state: "attached" });
  await page.locator("#skip-ahead").waitFor();
  await page.keyboard.press("Tab");
  await page.locator("#skip-ahead:focus").press("Enter");
  await page.locator(".answer.right").waitFor();
  await page.locator(".outcome:focus").waitFor();
});

test("a failed attempt names the goal that it missed", async (t) => {
  const page = await stage.open(t, "#1~lease.step~6.end", { firstVisit: true });
  await page.locator("button.act").click();
  await button(page, "Skip to the result").click();
  await page.getByRole("list", { name: "Missed goals" }).getByText("(goal: 0)").waitFor();
});

test("a step is shared as a question or as its result, and the code names only a downloaded poster", async (t) => {
  const page = await stage.open(t, "", { firstVisit: true });
  await button(page, "Kill").click();
  await button(page, "Skip to the result").click();
  await page.locator(".answer.right").waitFor();
  const outcome = await page.locator(".outcome").innerText();
  await share(page, "Link");
  const link = () => page.locator("#link-moment").inputValue();
  const question = await stage.goto(t, await link());
  await started(question);
  assert.equal(await question.locator("button.answer").count(), 3);

  await page.getByRole("radio", { name: "Show the result" }).check();
  const result = await stage.goto(t, await link());
  await started(result);
  await button(result, "Skip to the result").click();
  await result.locator(".answer.right").waitFor();
  assert.equal(await result.locator(".outcome").innerText(), outcome);

  await page.getByRole("radio", { name: "Your own site" }).check();
  await page.locator("#embed-source").selectOption({ index: 1 });
  const preview = page.frameLocator(".seen iframe");
  await preview.getByText("Chat service: A server crashes").waitFor();
  assert.equal(await preview.getByRole("button", { name: /^supervisor-1/ }).count(), 0);
  const code = () => page.locator("#embedding").inputValue();
  assert.doesNotMatch(await code(), /poster\.svg/);
  const { name } = await download(page, /^Download .*poster\.svg$/);
  assert((await code()).includes(`poster="${name}"`));
  await page.locator("#embed-question").selectOption("guess first");
  await preview.locator("button.answer").first().waitFor();
  assert.match(await code(), / lesson="1"/);
});
