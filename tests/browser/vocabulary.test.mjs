// Glossary terms and the scenario search.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { openTab, showsScenario } from "./frame.mjs";
import { setUp } from "./harness.mjs";
import { BINARY } from "./binary.mjs";

const stage = await setUp();

const shown = (term) => term.evaluate((element) => getComputedStyle(element, "::after").content);

test("a term shows its definition on hover, focus and tap", async (t) => {
  const page = await stage.open(t, "#1.raft", { width: 1440, height: 900, hasTouch: true, firstVisit: true });
  const term = page.locator(".step-body .term").first();
  await term.and(page.locator(':not([aria-description=""])')).waitFor();
  const definition = (await term.getAttribute("aria-description")).slice(0, 30);
  assert.equal(await shown(term), "none");
  for (const reach of [() => term.hover(), () => term.focus(), () => term.tap()]) {
    await reach();
    assert.ok((await shown(term)).includes(definition));
    await page.locator(".step-body h2").click();
    assert.equal(await shown(term), "none");
  }
});

test("a tap on a parameter's name explains it and leaves its value alone", async (t) => {
  const page = await stage.open(t, "#1~raft.at~1s.end", { width: 1440, height: 900 });
  await openTab(page, "settings");
  const field = page.locator(".drawer .field", { hasText: "Pre-vote" });
  await field.locator(".term").click();
  assert.match(await shown(field.locator(".term")), /candidate|election/i);
  assert.equal(await field.getByRole("checkbox").isChecked(), true);
  await openTab(page, "charts");
  await page.locator(".drawer .chart .term").first().focus();
  assert.match(await shown(page.locator(".drawer .chart .term").first()), /latency/i);
});

test("the glossary links a term to its scenarios", async (t) => {
  const page = await stage.goto(t, `${stage.host.url}/glossary.html#consumer-group`);
  assert.equal(await page.locator("dt:target + dd + dd a", { hasText: "Kafka" }).getAttribute("href"), "./#1.log");
});

test("the picker opens the best match", async (t) => {
  const page = await stage.open(t, "#1~chat.at~1s.end", { width: 1440, height: 900 });
  await page.locator("#scenario").click();
  await page.getByRole("dialog").getByRole("searchbox").fill("2pc");
  await page.locator(".found li:first-child", { hasText: "Two-phase commit" }).waitFor();
  await page.keyboard.press("Enter");
  await showsScenario(page, "Two-phase commit");
});

test("the gallery ranks scenarios as the command line does", async (t) => {
  const page = await stage.goto(t, `${stage.host.url}/gallery.html`);
  for (const query of ["split brain", "eventual consistency", "Circuit Breakers", "what is a quorum", "synchronisation", "gos", "kafka zebra"]) {
    const listed = execFileSync(BINARY, ["list", "--json", query], { maxBuffer: 1e7 });
    const expected = JSON.parse(listed).map(({ name }) => name).join();
    assert.notEqual(expected, "", query);
    await page.getByRole("searchbox").fill(query);
    await page.waitForFunction((names) => [...document.querySelectorAll(".card:not([hidden])")].map((card) => card.dataset.name).join() === names, expected);
  }
});
