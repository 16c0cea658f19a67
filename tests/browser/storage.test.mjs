// What the app keeps in the browser's storage: the draft, lesson progress, the run across a reload, and the language.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openScenario, useTool } from "./frame.mjs";
import { setUp, started } from "./harness.mjs";
import { clock, componentIs, seldom, standAt } from "./gestures.mjs";

const stage = await setUp();

const titleField = (page) => page.locator('#editor [data-at="title"]');
const resumeCard = (page) => page.getByRole("button", { name: "Continue your current draft" });
const stored = (page, key) => page.evaluate((key) => localStorage.getItem(key), key);

async function beginDraft(page, title) {
  await useTool(page, "settings", "#edit");
  await page.getByRole("button", { name: "Empty canvas" }).click();
  await page.getByRole("button", { name: "Back to the scenario" }).click();
  await titleField(page).fill(title);
  await titleField(page).press("Tab");
  await page.locator("#scenario", { hasText: title }).waitFor({ state: "attached" });
}

/** Opens another tab that shares the first one's local storage. */
async function newTab(page) {
  const tab = await page.context().newPage();
  await tab.goto(stage.host.url);
  await started(tab);
  return tab;
}

test("a draft survives closing its tab, and other tabs do not erase it", async (t) => {
  const idle = await stage.open(t);
  const older = await newTab(idle);
  const author = await newTab(idle);
  await beginDraft(author, "My draft");
  assert.match(await stored(idle, "faultline.draft"), /My draft/, "saved before the tab closes");
  await author.close();

  await openScenario(idle, "raft");
  await idle.reload();
  await started(idle);

  // This tab was open before the draft existed.
  await useTool(older, "settings", "#edit");
  await resumeCard(older).getByText("My draft").waitFor();
  await older.close();

  const later = await newTab(idle);
  await useTool(later, "settings", "#edit");
  await resumeCard(later).click();
  assert.equal(await titleField(later).inputValue(), "My draft");
});

test("values stored by version 0.1 are read", async (t) => {
  const page = await stage.open(t, "#1.chat");
  const document = (title) => JSON.stringify({ name: "mine", title, groups: [{ name: "people", kind: "client" }] });
  const draft = `${document("Old draft")}\u001e${document("Set aside")}`;
  // The script runs before the app starts, and so overwrites what the app saved while unloading.
  await page.addInitScript((draft) => {
    sessionStorage.setItem("faultline", JSON.stringify([location.href, "1~chat.kill~sender-1~1s.at~2s.end 0.0"]));
    sessionStorage.setItem("faultline.draft", draft);
    localStorage.setItem("faultline.lessons", '{"raft":3}');
    localStorage.setItem("faultline.language", "zh-Hans");
  }, draft);
  await page.reload();
  await started(page);

  await page.locator("#share").getByText("分享").waitFor();
  await seldom(page, "#language");
  await page.getByRole("button", { name: "English" }).click();
  await componentIs(page, "sender-1", "crashed");
  assert.equal(await stored(page, "faultline.language"), "en");
  assert.equal(await clock(page), 2);

  const lessons = JSON.parse(await stored(page, "faultline.lessons"));
  assert.equal(lessons.raft, 3);

  assert.equal(await stored(page, "faultline.draft"), draft);
  assert.equal(await page.evaluate(() => sessionStorage.getItem("faultline.draft")), null);
  await useTool(page, "settings", "#edit");
  await resumeCard(page).getByText("Old draft").waitFor();
  await page.getByRole("button", { name: "Set aside" }).waitFor();
});

test("damaged values do not stop the app", async (t) => {
  const page = await stage.open(t);
  await page.addInitScript(() => {
    for (const key of ["faultline", "faultline.history"]) sessionStorage.setItem(key, "[{");
    for (const key of ["faultline.lessons", "faultline.steps", "faultline.draft"]) localStorage.setItem(key, "[{");
  });
  await page.reload();
  await started(page);
  await page.locator("#mode").click();
  await page.locator(".step-picker select").selectOption({ index: 5 });
  await page.waitForFunction(() => localStorage.getItem("faultline.steps") === '{"chat":[5]}');
  // The editor opens the unreadable draft as a document with an error.
  await useTool(page, "settings", "#edit");
  await page.locator("#editor .troubles").waitFor();
});

test("the editor and Back work where the browser denies storage", async (t) => {
  const page = await stage.goto(t, "about:blank");
  await page.addInitScript(() => {
    const get = () => {
      throw new DOMException("Access is denied.", "SecurityError");
    };
    for (const name of ["localStorage", "sessionStorage"]) Object.defineProperty(window, name, { get });
  });
  await page.goto(`${stage.host.url}/#1~chat.at~1s.end`);
  await started(page);
  await standAt(page, 2);
  await beginDraft(page, "In memory");
  await page.goBack();
  await componentIs(page, "sender-1", "up");
  assert.equal(await clock(page), 2);
  await page.reload();
  await started(page);
});
