// The states that the page can be in: what every state must hold (axe.test.mjs, language.test.mjs) and what `make words` looks
// through. A state is a name, a link and what leads to it; by nothing that depends on the language.

import { openTab, useTool } from "./frame.mjs";
import { standAt } from "./gestures.mjs";

const dialog = async (page, opens) => {
  await opens(page);
  await page.getByRole("dialog").waitFor();
};
const view = (name) => (page) => page.locator(`.pane-${name}`).waitFor();

const BROKEN = "#1~chat.dial~acknowledge~before-store~500ms.kill~sender-1~2s.kill~sender-2~3s.at~3500ms.end";

export const STATES = [
  ["the opening page", "", async () => {}],
  ["a component selected", "#1~chat.at~3s.pick~gateway-1.end", (page) => page.locator("#inspector").waitFor()],
  ["a menu", "#1~chat.at~3s.pick~gateway-1.end", async (page) => {
    await page.locator("#inspector").waitFor();
    await page.keyboard.press("m");
    await page.getByRole("menu").waitFor();
  }],
  ["the palette", "#1~chat.at~3s.end", async (page) => {
    await useTool(page, "experiment", "#add");
    await page.getByRole("menu").waitFor();
  }],
  ...["events", "charts", "settings", "experiment"].map((tab) => [`the drawer's ${tab}`, "#1~chat.at~3s.end", (page) => openTab(page, tab)]),
  ["the keys", "#1~chat.at~3s.end", (page) => dialog(page, () => page.locator(".stage canvas").press("?"))],
  ["the share dialog", "#1~chat.at~3s.end", (page) => dialog(page, () => page.locator("#share").click())],
  ["a figure for an article", "#1~chat.at~3s.end", async (page) => {
    await page.locator("#share").click();
    await page.locator(".destinations input").nth(1).check();
    await page.locator("#embedding").waitFor();
  }],
  ...["Markdown", "a platform without frames", "slides", "files"].map((name, index) => [`sharing to ${name}`, "#1~chat.at~3s.end", async (page) => {
    await page.locator("#share").click();
    await page.locator(".destinations input").nth(index + 2).check();
    await page.locator(".animation img, .files").waitFor();
  }]),
  ["breakpoints", "#1~chat.at~3s.end", (page) => dialog(page, () => page.locator("#breaks").click())],
  ["diagram and log", "#1~raft.at~4s.view~space-time.view~log.end", view("space-time")],
  ["trace and charts", "#1~raft.at~4s.view~trace.view~charts.end", view("charts")],
  ["a broken promise", BROKEN, async (page) => {
    await page.locator("#verdict.broken").waitFor();
    await openTab(page, "experiment");
    await page.locator(".promises .ways button").first().waitFor();
  }],
  ["an editor that is empty", "", async (page) => {
    await useTool(page, "settings", "#edit");
    await page.locator("#editor .cards button").nth(-2).click();
    await page.locator("#editor input[type=search]").waitFor();
  }],
  ["an editor", "", async (page) => {
    await useTool(page, "settings", "#edit");
    await page.locator("#editor .cards button").nth(2).click();
    await page.locator("#editor .item", { hasText: "consumers" }).first().click();
    await page.locator('[data-at="groups[2].count"]').fill("many");
    await page.keyboard.press("Tab");
    await page.locator(".troubles").waitFor();
  }],
  ["a lecture", "#1~chat.step~2.end", async (page) => {
    await useTool(page, "settings", "#lecture");
    await page.locator(".page.lecture").waitFor();
  }],
  ["a guided step", "#1~chat.step~2.end", async (page) => {
    await page.locator(".evidence-panel").waitFor();
  }],
  ["a challenge", "#1~overload.step~5.end", async (page) => {
    await page.locator(".hints button").click();
  }],
  ["a step in an article", "?embed=1&lesson=1#1.chat", (page) => page.locator("button.answer").first().click()],
  ["a figure", "?embed=1#1~chat.at~3s.end", (page) => page.locator("figure canvas").waitFor()],
  ["a link that is wrong", "#1~chat.kil~a~1s.end", (page) => page.locator(".notices .warn").waitFor()],
];
