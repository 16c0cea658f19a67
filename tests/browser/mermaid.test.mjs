// Bringing a Mermaid flowchart to the page, and taking one away.

import assert from "node:assert/strict";
import { test } from "node:test";
import { useTool } from "./frame.mjs";
import { click, clockPasses, componentIs, notice, press, standAt, sticksOut } from "./gestures.mjs";
import { screenshot, setUp, wrong } from "./harness.mjs";
import { download, share } from "./sharing.mjs";

const stage = await setUp();
const CLIPBOARD = { permissions: ["clipboard-read", "clipboard-write"] };
const SHOP = `flowchart LR
  U((Shoppers)) --> LB[nginx] --> API["Cart API x2"]
  API --> S[(Sessions)] & DB[(Postgres)]
  DB -- rows --> API`;

async function paste(page, text) {
  await page.evaluate((copied) => navigator.clipboard.writeText(copied), text);
  await page.keyboard.press("ControlOrMeta+V");
}

/** Drops a file on the canvas. Returns whether the page kept the browser from opening it. */
const drop = (page, name, content) =>
  page.locator(".stage canvas").evaluate((canvas, file) => {
    const dataTransfer = new DataTransfer();
    dataTransfer.items.add(new File([file.content], file.name));
    return ["dragover", "drop"].every((type) => !canvas.dispatchEvent(new DragEvent(type, { dataTransfer, bubbles: true, cancelable: true })));
  }, { name, content });

test("a flowchart pasted on the first screen runs, and a guess can be corrected and undone", async (t) => {
  const page = await stage.open(t, "", { ...CLIPBOARD, firstVisit: true });
  await paste(page, SHOP);
  await componentIs(page, "Cart API-2", "up");
  await clockPasses(page, 0.3);
  await page.getByText("line 4: Postgres → Cart API x2 was dropped").waitFor();
  await page.locator(".losses").getByRole("row", { name: "postgres all" }).waitFor();
  await page.locator(".losses").getByRole("row", { name: "sessions all" }).waitFor();
  await screenshot(page, "mermaid");
  assert.deepEqual(await wrong(page), []);

  const guess = page.locator(".guesses").getByLabel("Sessions");
  assert.equal(await guess.inputValue(), "SQL database");
  await guess.selectOption("Cache");
  await page.locator(".losses").getByRole("row", { name: /^Postgres \d+%/ }).waitFor();
  await share(page, "Files");
  assert.match((await download(page, "Architecture, Mermaid")).bytes.toString(), /"Sessions"\)\]:::cache/);
  await page.keyboard.press("Escape");
  await page.getByRole("button", { name: "Undo edit" }).click();
  await page.waitForFunction(() => [...document.querySelectorAll(".guesses select")].every((select) => select.value !== "Cache"));
  assert.equal(await guess.inputValue(), "SQL database");
});

test("one click answers a question and changes the table of losses, and Undo asks again", async (t) => {
  const page = await stage.open(t, "", CLIPBOARD);
  await paste(page, "flowchart LR\n  Users --> API --> Postgres & Celery");
  const question = page.locator(".questions li").filter({ hasText: "Does API wait for Celery? Assumed: no." });
  const loss = (name) => page.locator(".losses").getByRole("row", { name }).waitFor();
  await loss(/^Celery none/);
  assert((await question.boundingBox()).y < (await page.locator(".losses").boundingBox()).y);
  await screenshot(page, "mermaid-question");

  await question.getByRole("button", { name: "Yes", exact: true }).click();
  await loss(/^Celery all/);
  assert.equal(await page.locator(".questions li").count(), 0);

  await page.getByRole("button", { name: "Undo edit" }).click();
  await question.getByRole("button", { name: "No", exact: true }).click();
  await question.waitFor({ state: "detached" });
  await loss(/^Celery none/);
  assert.deepEqual(await wrong(page), []);
});

test("the table of losses has all its rows from the start, so the palette does not move", async (t) => {
  const page = await stage.open(t, "", CLIPBOARD);
  await page.evaluate(() => {
    window.rowCounts = new Set();
    const count = () => window.rowCounts.add(document.querySelectorAll(".losses td:first-child").length);
    new MutationObserver(count).observe(document.body, { childList: true, subtree: true });
  });
  await paste(page, SHOP);
  await page.locator(".losses").getByRole("row", { name: "postgres all" }).waitFor();
  assert.deepEqual(await page.evaluate(() => [...window.rowCounts].filter(Boolean)), [5]);
});

test("paste, break, fix and compare keeps the fault in both runs", async (t) => {
  const page = await stage.open(t, "", { ...CLIPBOARD, width: 1440, height: 900 });
  await paste(page, SHOP);
  await componentIs(page, "Postgres", "up");
  await standAt(page, 2);
  await press(page, "Postgres", "k");
  await click(page, "Cart API-1");
  await page.getByRole("button", { name: "Add a replica" }).click();
  await componentIs(page, "Cart API-3", "up");
  await componentIs(page, "Postgres", "crashed");
  await useTool(page, "experiment", "#compare");
  await page.locator(".changes").getByText("Cart API: replicas 2 → 3").waitFor();
  assert.equal(await page.locator(".changes span").count(), 1);
});

test("bad input names its line and keeps the design", async (t) => {
  const page = await stage.open(t, "", CLIPBOARD);
  assert(await drop(page, "design.md", `# Shop\n\n\`\`\`mermaid\n${SHOP}\n\`\`\`\n`));
  await componentIs(page, "nginx", "up");
  await paste(page, "graph TD\n  a --> b[Open\n");
  await notice(page, "line 2: the closing “]” is missing");
  await paste(page, "Some notes");
  await notice(page, "no Mermaid flowchart");
  assert(await drop(page, "compose.yaml", "services:\n  web:\n    image: nginx\n"));
  await notice(page, "has no calls between its services");
  await componentIs(page, "nginx", "up");
});

test("on a phone, the editor has a field for a flowchart", async (t) => {
  const page = await stage.open(t, "", { width: 390, height: 844, theme: "dark", firstVisit: true });
  await page.getByRole("button", { name: "Build your own" }).click();
  await page.getByRole("button", { name: "Edit", exact: true }).click();
  await page.getByText("Import a Mermaid flowchart").click();
  await page.getByRole("textbox", { name: "Mermaid flowchart" }).fill(SHOP);
  await page.getByRole("button", { name: "Import", exact: true }).click();
  await page.locator(".guesses").getByLabel("nginx").waitFor();
  await screenshot(page, "mermaid-phone");
  assert.deepEqual(await sticksOut(page), []);
});
