// A person builds scenarios in the page, from nothing; they break as meant, travel, and run the same without the page.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { openScenario, useTool } from "./frame.mjs";
import { setUp, started } from "./harness.mjs";
import { clock, click, clockPasses, component, later, notice, standAt } from "./gestures.mjs";
import { BINARY } from "./binary.mjs";
import { hurried } from "./playback.mjs";

const stage = await setUp();

/** The editor as a person uses it, by what stands on it. */
function builder(page) {
  const editor = page.locator("#editor");
  const field = (at) => editor.locator(`[data-at="${at}"]`);
  return {
    editor,
    field,
    begin: async (card) => {
      await useTool(page, "settings", "#edit");
      await editor.getByRole("button", { name: card }).click();
    },
    add: (name) => editor.getByRole("button", { name: `Add to ${name}`, exact: true }).click(),
    /** Looks for a component in the palette and places it. */
    place: async (kind, search) => {
      const back = editor.getByRole("searchbox");
      if (!(await back.count())) await editor.getByRole("button", { name: "Add to Components" }).click();
      await back.fill(search);
      await editor.locator(`[data-kind="${kind}"]`).first().click();
      await editor.locator(`.selection h3, .item[aria-expanded=true]:has-text("${kind}")`).waitFor();
    },
    write: async (at, text) => {
      await field(at).fill(text);
      await field(at).press("Tab");
    },
    choose: (at, word) => field(at).selectOption(word),
    open: async (part) => {
      const fold = editor.locator(`[data-part="${part}"] .fold-head`);
      if ((await fold.getAttribute("aria-expanded")) !== "true") await fold.click();
    },
    item: async (text) => {
      const item = editor.locator(".item", { hasText: text }).first();
      if ((await item.getAttribute("aria-expanded")) !== "true") await item.click();
    },
    more: () => editor.locator(".form > .rows > .more > summary").click(),
    sound: () => editor.locator(".troubles").waitFor({ state: "detached" }),
  };
}

/** The link to where the page stands. */
async function shared(page) {
  await page.locator("#share").click();
  const link = await page.locator("#link-moment").inputValue();
  await page.keyboard.press("Escape");
  return link.slice(link.indexOf("#") + 1);
}

/** What the command line prints as JSON, as `cargo test` has built it. A broken promise is no mistake of its own. */
function faultline(...given) {
  const { stdout, stderr, status, error } = spawnSync(BINARY, given, { encoding: "utf8", maxBuffer: 1 << 26 });
  assert(status === 0 || status === 1, error ?? stderr);
  return JSON.parse(stdout);
}

test("a queue that overflows, from an empty stage to a link and the command line", async (t) => {
  const page = await stage.open(t);
  const build = builder(page);
  await build.begin("Empty canvas");
  await build.place("generator", "load");
  await build.editor.locator('[data-preset="server"]').click();
  // 2 servers of 16 threads can serve 160 requests a second, and five may wait at each.
  await build.write("groups[1].service.exponential.mean", "200ms");
  await build.write("groups[1].inbox", "5");
  await build.editor.getByRole("button", { name: "All settings" }).click();
  await build.add("Load over time");
  await build.write("load[0].steps[1].at", "3s");
  await build.write("load[0].steps[1].value", "400");
  await build.add("Properties");
  await build.editor.getByRole("button", { name: "Custom property" }).click();
  await build.write("checks[0].always.name", "nobody-is-turned-away");
  await build.choose("checks[0].always.holds", "not");
  await build.choose("checks[0].always.holds.not", "happened");
  await build.choose("checks[0].always.holds.not.happened.what", "lost");
  await build.sound();
  await build.write("title", "A queue that overflows");
  await page.locator("#verdict.broken").waitFor();
  await standAt(page, 5);
  const link = await shared(page);
  const told = faultline("link", link, "--json");
  assert.equal(told.document.title, "A queue that overflows");
  const run = faultline("run", link, "--json");
  assert.equal(run.digest, told.digest, "the command line comes to the page's digest");
  const other = await stage.open(t, `#${link}`);
  await notice(other, /Replayed the shared run to [\d.]+ s\./);
});

test("a store that loses a write when its leader dies, by hand first and then by itself", async (t) => {
  const page = await stage.open(t);
  const build = builder(page);
  await build.begin("Empty canvas");
  for (const [kind, search] of [["kv-client", "key-value client"], ["kv-replica", "primary or backup"], ["view-manager", "view manager"]])
    await build.place(kind, search);
  // Three who ask any replica, and again where one does not answer.
  await build.open("groups");
  await build.item("kv-client");
  await build.write("groups[0].count", "3");
  await build.editor.locator(".form .group > .rows > .more > summary").click();
  await build.field("groups[0].config.asks").locator("select").selectOption("any");
  await build.write("groups[0].config.attempts", "9");
  await build.item("view-manager");
  await build.field("groups[2].config.acknowledge").locator("select").selectOption("none");
  await build.open("links");
  await build.item("within the group");
  await build.choose("links[1].delay", "constant");
  await build.write("links[1].delay.constant", "3s");
  await build.add("Properties");
  await build.editor.getByRole("searchbox").fill("acknowledged write");
  await build.editor.getByRole("button", { name: /^no acknowledged write is lost/ }).click();
  await build.sound();
  await standAt(page, 5);
  await page.locator("#verdict.well").waitFor();
  await click(page, "kv-replica-1");
  await page.keyboard.press("k");
  await later(page, 6);
  await page.locator("#verdict.broken").waitFor();
  // What was done by hand happens by itself from now on.
  await build.open("cues");
  await page.locator("#keep").click();
  await build.editor.locator(".item", { hasText: "kill kv-replica-1" }).waitFor();
  await page.locator("#verdict.well").waitFor();
  await clockPasses(page, 0.1);
  await standAt(page, 11);
  await page.locator("#verdict.broken").waitFor();
});

test("a lesson of one's own is taught as it was written, and mistakes lose nothing", async (t) => {
  const page = await stage.open(t, "", { width: 390, height: 844 });
  const build = builder(page);
  await build.begin(/^Leader election on a ring/);
  await build.add("Lesson");
  await build.write("lesson.steps[1].title", "Two at once");
  await build.write("lesson.steps[1].text", "Kill two {elector|peers}.");
  await build.editor.getByRole("button", { name: "Elect a new leader" }).click();
  const when = "lesson.steps[0].answers[0].when";
  const expression = await build.field(when).inputValue();
  await build.write(when, "two > 1");
  // It is said where it is, and the rest still runs.
  await build.editor.locator(".troubles", { hasText: "Lesson › Elect a new leader › when" }).waitFor();
  assert.equal(await build.field(when).inputValue(), "two > 1");
  await build.write(when, expression);
  await build.sound();
  const before = await clock(page);
  await build.write("title", "My ring");
  assert((await clock(page)) >= before, "words begin nothing anew");
  // As text, too; and back.
  await build.editor.getByRole("button", { name: "Edit as JSON" }).click();
  const source = build.editor.getByRole("textbox", { name: "Scenario JSON" });
  await source.fill((await source.inputValue()).replace('"My ring"', '"My ring'));
  await source.press("Tab");
  await build.editor.locator(".troubles", { hasText: "(line " }).waitFor();
  await build.editor.getByRole("button", { name: "Undo edit" }).click();
  await build.sound();
  await page.locator("#close-editor").click();
  await useTool(page, "settings", "#start-lesson");
  await page.getByRole("button", { name: /^Kill/ }).first().click();
  await hurried(page, () => page.getByRole("button", { name: /^Next: Two at once/ }).click({ timeout: 60_000 }));
  await page.getByRole("heading", { name: "Two at once" }).waitFor();
});

test("what one builds waits while one looks at something else, also when the page is loaded again", async (t) => {
  const page = await stage.open(t);
  const build = builder(page);
  await build.begin("Empty canvas");
  await build.place("server", "web server");
  await page.locator("#close-editor").click();
  await openScenario(page, "raft");
  await component(page, "server-5").waitFor({ state: "attached" });
  await page.reload();
  await started(page);
  await useTool(page, "settings", "#edit");
  await build.editor.getByRole("button", { name: /Continue your current draft/ }).click();
  await component(page, "api-2").waitFor({ state: "attached" });
});
