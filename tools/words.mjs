// Which English texts of the page have no translation yet:
//
//   make words           SPEAK=zh-Hans ALL=yes
//
// It goes through every state that the browser tests know, every step of every lesson, what a menu, a
// message and several components show; places every component in the editor and opens every form there; opens links that are
// wrong in every way; makes a film; and looks through the gallery. The page is asked what it was asked for. With ALL every
// English text is listed, with what it is in that language. A line a text, as an entry of static/lang.

import { readdirSync, readFileSync } from "node:fs";
import { useTool } from "../tests/browser/frame.mjs";
import { DIST, launch, started, visit } from "../tests/browser/harness.mjs";
import { STATES } from "../tests/browser/states.mjs";
import { english, listen } from "../tests/browser/untold.mjs";
import { serve } from "./server.mjs";

const { SPEAK = "zh-Hans", ALL = "" } = process.env;

const shown = async () => {};
const pressed = (...keys) => async (page) => {
  for (const key of keys) await page.keyboard.press(key);
};
const drawn = (page) => page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));
const SCENARIOS = new URL("../static/scenarios/", import.meta.url);
const lessons = readdirSync(SCENARIOS).flatMap((file) => {
  const name = file.replace(/\.toml$/, "");
  const steps = readFileSync(new URL(file, SCENARIOS), "utf8").match(/^\[\[lesson\.steps\]\]/gm) ?? [];
  return steps.map((_, index) => [`${name}, step ${index + 1}`, `#1~${name}.step~${index + 1}.end`, shown]);
});

// ---------------------------------------------------------------- the editor

/** Values of settings and names of kinds: they are what documents say, the same in all languages. */
const names = new Set();
const learn = async (page) => {
  for (const value of await page.locator("#editor option").evaluateAll((all) => all.map((one) => one.value))) names.add(value);
};

/** Places every component, and then opens every form, with every word that one can choose in it. */
async function builds(page) {
  const editor = page.locator("#editor");
  const part = (name) => editor.locator(`[data-part="${name}"]`);
  const open = async (name) => {
    const fold = part(name).locator(".fold-head");
    if ((await fold.getAttribute("aria-expanded")) !== "true") await fold.click();
  };
  await useTool(page, "settings", "#edit");
  await editor.locator(".cards button").nth(-2).click(); // an empty stage
  await editor.locator("input[type=search]").waitFor();
  const kinds = await editor.locator("[data-kind]").evaluateAll((cards) => [...new Set(cards.map((card) => card.dataset.kind))]);
  for (const kind of kinds) {
    if (!(await editor.locator("input[type=search]").count())) await part("groups").locator("h3 .icon").click();
    await editor.locator(`[data-kind="${kind}"]`).first().click();
    await editor.locator(".form, .selection").first().waitFor();
    if (await editor.locator(".selection").count()) {
      await learn(page);
      await editor.locator("#all-settings").click();
      await editor.locator(".item").first().click();
    }
    await learn(page);
    names.add(kind);
    // One after the other: all at once would be a crowd.
    await editor.locator(".form .ends button").last().click();
  }
  await part("groups").locator("h3 .icon").click();
  await editor.locator('[data-kind="client"]').first().click();
  await editor.locator(".form").first().waitFor();
  for (const name of ["links", "load", "cues", "plans", "dials", "vitals", "lesson.steps", "regions", "simplifications"]) {
    await part(name).locator("h3 .icon").click();
    await part(name).locator(".form").waitFor();
    await tries(page, part(name));
  }
  await part("checks").locator("h3 .icon").click();
  await editor.locator(".cards button").first().click(); // one of one's own
  await part("checks").locator(".form").waitFor();
  await tries(page, part("checks"));
  await open("");
  await tries(page, part(""));
}

/** Adds one to every list of a form, and chooses every word of every choice, also of those that come up meanwhile. */
async function tries(page, part) {
  const done = new Set();
  for (let more = true; more; ) {
    more = false;
    // What is seldom set is folded.
    await part.locator("details").evaluateAll((all) => all.forEach((one) => (one.open = true)));
    for (const add of await part.locator(".list > .way").all()) {
      const of = await add.evaluate((button) => button.getAttribute("aria-label") + button.closest("[data-part]").querySelectorAll(".list").length);
      if (done.has(of) || done.size > 60) continue;
      done.add(of);
      await add.click();
      more = true;
      break;
    }
    if (more) continue;
    const choices = await part.locator("select[data-at]").evaluateAll((all) =>
      all.map((one) => [one.dataset.at, [...one.options].map((option) => option.value)]),
    );
    for (const [at, words] of choices) {
      // The same words say the same elsewhere.
      const key = words.join();
      if (done.has(key) || words.length > 60) continue;
      done.add(key);
      for (const word of words) {
        await part.locator(`select[data-at="${at}"]`).selectOption(word);
        await drawn(page);
        await learn(page);
      }
      more = true;
      break;
    }
  }
}

// ---------------------------------------------------------------- links that are wrong

const long = (word, times) => `1~chat${`.${word}`.repeat(times)}.end`;
const WRONG = [
  "1.", "chat", "9.chat", "1.chat.at", "1-chat.end", "1~chat", "1~chat.at~3s", "1~chat.at~3s.k~00000000", "1.chta", "1.nowhere", "1~chat.{}.end",
  "1~chat.kil~a~1s.end", "1~chat.at~3.end", "1~chat.seed~x.end", "1~chat.r~99.with~nothing~1.end", "1~chat.e~1.end", "1~chat.with~nothing~1.end",
  "1~chat.kill~sender-1~5s.kill~sender-1~3s.end", "1~chat.from~5s.at~3s.end", "1~chat.at~745h.end", "1~chat.at~700h.end", "1~chat.at~2h.end",
  "1~chat.speed~1000.end", "1~chat.camera~gateway-1~100000~0~0.end", "1~chat.view~log.view~log.end", "1~chat.view~logs.end", "1~chat.view~log.view~trace.view~charts.end",
  "1~chat.pick~gateway-1.message~9.end", "1~chat.pick~gateway_200f_.end", `1~chat.pick~${"a".repeat(300)}.end`, "1~chat.course~9~1s.kill~sender-1~1s.end",
  long("bookmark~1s", 200), long("kill~clients~1s", 5000), "1z~chat.end", "1z~chat~_.end", "1z~chat~AAAA.end", "1~chat.kill~nobody~1s.at~2s.end",
];

async function follows(page) {
  for (const link of WRONG) {
    const heard = page.evaluate(() => new Promise((done) => addEventListener("hashchange", done, { once: true })));
    await page.evaluate((link) => void setTimeout(() => (location.hash = link)), link);
    await heard;
    await drawn(page);
  }
}

// ---------------------------------------------------------------- everything

/** Makes a film to its end. */
async function films(page) {
  await page.locator("#share").click();
  await page.locator(".destinations input").nth(3).check();
  await page.locator(".instructions button", { hasText: "GIF" }).first().click();
  await page.locator(".filming a").waitFor({ timeout: 120_000 });
}

const MORE = [
  ["a link", "#1~chat.at~3s.pick~gateway-1~sender-1.end", pressed("m")],
  ["the stage's menu", "#1~chat.at~3s.end", pressed("m")],
  ["several", "#1~chat.at~3s.pick~sender-1.end", pressed("v", "V", "m")],
  ["a message", "#1~chat.at~3s.view~space-time.end", async (page) => {
    await page.locator(".pane-space-time canvas").focus();
    await pressed("ArrowUp", "m")(page);
  }],
  ["every line", "#1~chat.kill~sender-1~2s.kill~history-1~3s.at~6s.view~log.end", async (page) => {
    await page.locator(".pane-log select").first().selectOption("all events");
  }],
  ["the editor's forms", "", builds],
  ["links that are wrong", "#1.chat", follows],
  ["a film", "#1~chat.at~1s.end", films],
  ["the gallery", "gallery.html", shown],
];

const host = await serve({ root: DIST });
const browser = await launch();
const asked = new Map();
const only = process.env.ONLY;
const visited = [...STATES, ...lessons, ...MORE].filter(([name]) => !only || name.includes(only));
for (const [name, link, reach] of visited) {
  const { page } = await visit(browser, "about:blank");
  await page.addInitScript(listen);
  const [path, query] = link.endsWith(".html") ? [link, ""] : ["", link];
  await page.goto(`${host.url}/${path}?lang=${SPEAK}${query.startsWith("?") ? `&${query.slice(1)}` : query}`);
  await (path ? page.locator(`html[lang=${SPEAK}]`).waitFor() : started(page));
  try {
    await reach(page);
    await drawn(page);
  } catch (error) {
    // What was seen until then counts; that not all was seen is said.
    console.error(`${name}: not all of it was seen: ${error.message}`);
    process.exitCode = 1;
  }
  for (const [text, said] of await page.evaluate(() => [...window.asked])) asked.set(text, said);
  await page.context().close();
}
await browser.close();
await host.close();

// What differs in a figure only is one text.
const lacks = ([text, said]) => (said === undefined ? english(text) && !names.has(text.replaceAll(" ", "-")) : /[a-z]+ [a-z]+/i.test(english(said)));
const alike = new Map([...asked].filter((one) => ALL || lacks(one)).map((one) => [one[0].replace(/\d[\d.]*/g, "#"), one]));
const listed = [...alike.values()].sort();
for (const [text, said] of listed) console.log(`  ${JSON.stringify(text)}: ${JSON.stringify(said ?? "")},`);
console.error(`${asked.size} texts in ${visited.length} states, ${listed.length} listed`);
