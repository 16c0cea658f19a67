// The page in Simplified Chinese: all of it, when somebody wants it, and not a byte of it before.

import assert from "node:assert/strict";
import { test } from "node:test";
import { sampledInDevelopment } from "./dist.mjs";
import { screenshot, setUp, started, wrong } from "./harness.mjs";
import { click, seldom, standAt } from "./gestures.mjs";
import { STATES } from "./states.mjs";
import { english, texts } from "./untold.mjs";
import { sampled } from "./sample.mjs";

const stage = await setUp();

const choose = async (page, name) => {
  await seldom(page, "#language");
  await page.getByRole("dialog").getByRole("button", { name }).click();
};
const speaks = (page, language) => page.locator(`html[lang=${language}]`).waitFor();
const share = (page, words) => page.locator("#share").getByText(words).first().waitFor({ state: "attached" });
const left = async (page) => (await texts(page)).filter(english);

test("who chooses Chinese reads Chinese, also after the page was loaded again", async (t) => {
  const page = await stage.open(t, "#1~chat.at~2s.end");
  const asked = () =>
    page.evaluate(() => performance.getEntriesByType("resource").map(({ name }) => new URL(name).pathname).filter((path) => /lang/.test(path)));
  assert.deepEqual(await asked(), []);
  assert.equal(await page.locator("html").getAttribute("lang"), "en");
  await choose(page, "简体中文");
  await speaks(page, "zh-Hans");
  await share(page, "分享");
  assert.deepEqual(await asked(), ["/lang.js", "/lang/zh-Hans.js"]);
  assert.deepEqual(await left(page), []);
  await page.reload();
  await started(page);
  await share(page, "分享");
  await choose(page, "English");
  await share(page, "Share");
  assert.equal(await page.getByText("分享").count(), 0);
});

// In light colours; axe.test.mjs sees the dark ones, and samples other states.
for (const [name, link, reach] of sampledInDevelopment(sampled(STATES, 4, 1), 3)) {
  test(`in Chinese, ${name}`, async (t) => {
    const query = link.startsWith("?") ? link.replace("#", "&lang=zh-Hans#") : `?lang=zh-Hans${link}`;
    const page = await stage.open(t, query);
    await reach(page);
    await screenshot(page, `zh-${name.replaceAll(" ", "-")}`);
    // What is wrong with a link is told in English, and so is what documents call their fields, which the editor shows.
    if (!/wrong|editor/.test(name)) assert.deepEqual(await left(page), []);
    assert.deepEqual(await wrong(page), []);
  });
}

test("the gallery speaks the language that was chosen, and finds by its words", async (t) => {
  const page = await stage.goto(t, `${stage.host.url}/gallery.html?lang=zh-Hans`);
  await page.getByRole("heading", { name: "聊天服务", exact: true }).waitFor();
  assert.deepEqual(await left(page), []);
  await page.getByRole("searchbox").fill("电话");
  await page.locator('.card[data-name="chat"]').waitFor({ state: "hidden" });
  await page.locator('.card[data-name="telephone"]').waitFor();
});

test("the browser's wish is offered, not imposed", async (t) => {
  const page = await stage.open(t, "#1~chat.at~2s.end", { locale: "zh-CN" });
  await share(page, "Share");
  await page.getByRole("button", { name: "切换到中文" }).click();
  await share(page, "分享");
  await page.reload();
  await share(page, "分享");
  assert.equal(await page.locator("#offer").count(), 0);
});

test("what has no translation is English, and says so", async (t) => {
  const page = await stage.open(t, "?lang=zh-Hans#1~chat.at~1s.end");
  const scenario = { name: "mine", title: "Mine", lesson: { steps: [{ title: "A step", text: "These words are my own." }] } };
  await page.locator("#share").click();
  await page.locator(".destinations input").last().check();
  await page.locator("input[type=file]").setInputFiles({ name: "mine.json", mimeType: "application/json", buffer: Buffer.from(JSON.stringify(scenario)) });
  const paragraph = page.locator(".lesson-body > p").filter({ has: page.locator("span[lang=en]") }).first();
  assert.match(await paragraph.innerText(), /[a-z]+ [a-z]+/);
  await page.locator(".lesson-body button:lang(zh-Hans)").filter({ hasText: /\p{Script=Han}/u }).first().waitFor();
});

test("what is chosen from lists and looked for in the log works in Chinese", async (t) => {
  const page = await stage.open(t, "?lang=zh-Hans#1~chat.kill~gateway-1~2s.at~3s.view~log.end");
  const lines = page.locator(".pane-log .lines li");
  await page.locator(".pane-log select").first().selectOption({ label: "所有事件" });
  await lines.nth(20).waitFor();
  await page.locator(".pane-log input").fill("崩溃");
  await lines.first().getByText("崩溃").waitFor();
  assert.equal(await lines.count(), await lines.filter({ hasText: "崩溃" }).count());
});
