// Opening a scenario that is written in TOML, as in the manual.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { openTab } from "./frame.mjs";
import { BINARY } from "./binary.mjs";
import { componentIs, notice, sticksOut } from "./gestures.mjs";
import { DIST, setUp, STRICT_CSP } from "./harness.mjs";
import { download, share } from "./sharing.mjs";

const SHOP = `# The seed has more digits than a JavaScript number.
name = "toml-shop"
title = "A shop"
seed = 9007199254740993
groups = [
  { name = "clients", kind = "generator", config = { rate = 20.5, timeout = "2s" } },
  { name = "api", kind = "server", count = 2, cores = 16 },
]
links = [{ between = ["clients", "api"], call = {} }]

[gallery]
order = 1
`;
const CLIPBOARD = { permissions: ["clipboard-read", "clipboard-write"] };

const stage = await setUp({ csp: STRICT_CSP, pages: { "/shop.toml": SHOP, "/broken.toml": 'name = "a"\ntitle = A shop\n' } });

async function paste(page, text) {
  await page.evaluate((copied) => navigator.clipboard.writeText(copied), text);
  await page.keyboard.press("ControlOrMeta+V");
}

const drop = (page, content) =>
  page.locator(".stage canvas").evaluate((canvas, text) => {
    const dataTransfer = new DataTransfer();
    dataTransfer.items.add(new File([text], "shop.toml"));
    canvas.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true, cancelable: true }));
  }, content);

test("the parser is downloaded on demand, and gives the document that the command line reads", async (t) => {
  const page = await stage.open(t);
  assert(!stage.host.requests.includes("/toml.js"));
  await drop(page, SHOP.replaceAll("\n", "\r\n"));
  await componentIs(page, "api-2", "up");
  await openTab(page, "charts");
  await page.locator(".vitals").getByText("Errors by reason").first().waitFor({ state: "attached" });

  const folder = mkdtempSync(join(tmpdir(), "faultline-"));
  t.after(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "shop.toml"), SHOP);
  const converted = execFileSync(BINARY, ["convert", join(folder, "shop.toml")], { encoding: "utf8" });
  await share(page, "Files");
  const saved = (await download(page, "Scenario, JSON")).bytes.toString();
  assert.deepEqual(JSON.parse(saved), JSON.parse(converted));
  assert.match(saved, /9007199254740993/);
});

test("pasted TOML runs, and an error names its line or key and keeps the run", async (t) => {
  const page = await stage.open(t, "", CLIPBOARD);
  await paste(page, SHOP);
  await componentIs(page, "api-2", "up");
  await paste(page, SHOP.replace('"A shop"', "A shop"));
  await notice(page, "line 3: ");
  await paste(page, SHOP.replace("cores = 16", "cores = -1"));
  await notice(page, "groups[1].cores");
  await componentIs(page, "api-2", "up");
});

test("an event that raises the error rate is listed as a fault", async (t) => {
  const page = await stage.open(t);
  const set = (at, value) => `{ at = "${at}", then = [{ set = { node = "api", field = "error_rate", value = ${value} } }] }`;
  await drop(page, SHOP.replace("[gallery]", `events = [${set("10s", 0.5)}, ${set("20s", 0)}]\n\n[gallery]`));
  await page.locator(".fault-bar").filter({ hasText: "10–20 s" }).waitFor();
});

test("a flowchart whose arrows look like TOML is still a flowchart", async (t) => {
  const page = await stage.open(t, "", CLIPBOARD);
  await paste(page, "flowchart LR\n  users ==> api\n");
  await componentIs(page, "api", "up");
});

test("?src= opens TOML, or names the line of its error", async (t) => {
  await componentIs(await stage.open(t, "?src=shop.toml#1~toml-shop.kill~api-1~1s.at~2s.end"), "api-1", "crashed");
  await notice(await stage.open(t, "?src=broken.toml"), "line 2: ");
});

test("on a phone, Build your own opens a file", async (t) => {
  const page = await stage.open(t, "", { width: 390, height: 844, firstVisit: true });
  assert.equal(await page.locator("input[type=file]").count(), 0);
  await page.getByRole("button", { name: "Build your own" }).click();
  await page.getByRole("button", { name: "Edit", exact: true }).click();
  const field = page.getByLabel("Open a scenario or a recording");
  await field.waitFor();
  assert.deepEqual(await sticksOut(page), []);
  await field.setInputFiles({ name: "shop.toml", mimeType: "text/plain", buffer: Buffer.from(SHOP) });
  await componentIs(page, "api-2", "up");
});

test("the parser's license is shipped", () => {
  assert.match(readFileSync(join(DIST, "toml.js.LICENSE.txt"), "utf8"), /smol-toml [\d.]+[^]*Redistribution/);
});
