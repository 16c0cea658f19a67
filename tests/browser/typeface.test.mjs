// The typeface that the site ships: where it is used, its widths, and what happens without it.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { clockPasses } from "./gestures.mjs";
import { DIST, serve, setUp, started, STRICT_CSP, visit } from "./harness.mjs";

const stage = await setUp({ csp: STRICT_CSP });

const loadedFaces = (page) =>
  page.evaluate(async () => {
    await window.faultlineFont;
    return [...document.fonts].map((face) => `${face.family.replaceAll('"', "")} ${face.status}`);
  });

async function hostWithFont(t, answer) {
  const host = await serve({ root: DIST, pages: { "/font.js": answer } });
  t.after(host.close);
  return host;
}

test("the app, an embed and the gallery have both weights under the strict CSP", async (t) => {
  const page = await stage.goto(t, "about:blank");
  for (const path of ["/#1.raft", "/?embed=1#1.raft", "/gallery.html"]) {
    await page.goto(stage.host.url + path);
    await page.waitForFunction(() => document.fonts.size > 0);
    assert.deepEqual(await loadedFaces(page), ["Noto Sans loaded", "Noto Sans loaded"], path);
    assert.match(await page.evaluate(() => getComputedStyle(document.body).fontFamily), /^"Noto Sans"/, path);
  }
});

test("the canvas is laid out with the widths of the shipped font", async (t) => {
  const source = readFileSync(new URL("../../src/scene/output/text.rs", import.meta.url), "utf8");
  const table = /ADVANCE_WIDTHS: \[u16; 95\] = \[([^\]]*)\]/.exec(source)[1].match(/\d+/g).map(Number);
  const page = await stage.open(t, "#1.raft");
  const widths = await page.evaluate(() => {
    const context = document.createElement("canvas").getContext("2d");
    context.font = "1000px 'Noto Sans'";
    return Array.from({ length: 95 }, (_, index) => context.measureText(String.fromCharCode(32 + index)).width);
  });
  for (const [index, width] of widths.entries()) {
    const character = String.fromCharCode(32 + index);
    // The table follows the older release of the font that draws PNGs, whose backtick is wider.
    if (character !== "`") assert(Math.abs(width - table[index]) <= 1, `${character}: ${width}, not ${table[index]}`);
  }
});

test("the first question does not wait for the typeface", async (t) => {
  const host = await hostWithFont(t, () => {});
  const page = await stage.goto(t, "about:blank", { firstVisit: true });
  await page.goto(host.url, { waitUntil: "commit" });
  await page.locator("#boot .answer").first().waitFor();
});

test("the app runs if the typeface cannot be downloaded", async (t) => {
  const host = await hostWithFont(t, (_, response) => response.writeHead(404).end());
  const { page } = await visit(stage.browser, `${host.url}/#1.raft`);
  t.after(() => page.context().close());
  await started(page);
  await clockPasses(page, 0.1);
  assert.deepEqual(await loadedFaces(page), []);
});

test("the typeface is at most 50 kB, and its license is shipped", () => {
  assert(gzipSync(readFileSync(`${DIST}/font.js`)).length <= 50_000);
  assert.match(readFileSync(`${DIST}/font.js.LICENSE.txt`, "utf8"), /SIL Open Font License/);
});
