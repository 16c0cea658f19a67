// The tests' browser ignores the fonts, the locale and the time zone of the machine.

import assert from "node:assert/strict";
import { after, test } from "node:test";
import { launch, visit } from "./harness.mjs";

// A German desktop in Nepal, whose font configuration is empty.
Object.assign(process.env, { LANGUAGE: "de", LC_ALL: "de_DE.UTF-8", TZ: "Asia/Kathmandu", FONTCONFIG_FILE: "/dev/null" });

const browser = await launch();
after(() => browser.close());
const { page } = await visit(browser, "about:blank");

test("the browser uses American English and UTC", async () => {
  const seen = await page.evaluate(() => [navigator.language, (1234.5).toLocaleString(), new Date().getTimezoneOffset()]);
  assert.deepEqual(seen, ["en-US", "1,234.5", 0]);
});

test("the browser has only the fonts from the lock file", { skip: process.platform !== "linux" && "needs Fontconfig" }, async () => {
  const session = await page.context().newCDPSession(page);
  await session.send("DOM.enable");
  await session.send("CSS.enable");
  for (const [families, expected] of [
    ["ui-monospace, 'Noto Sans Mono', 'Liberation Mono', monospace", "DejaVu Sans Mono"],
    ["'Noto Sans', Roboto, Arial, sans-serif", "DejaVu Sans"],
    ["system-ui", "DejaVu Sans"],
  ]) {
    await page.setContent(`<p style="font-family: ${families}">Faultline</p>`);
    await page.locator("p").waitFor();
    const { root } = await session.send("DOM.getDocument");
    const { nodeId } = await session.send("DOM.querySelector", { nodeId: root.nodeId, selector: "p" });
    const { fonts } = await session.send("CSS.getPlatformFontsForNode", { nodeId });
    assert.deepEqual(fonts.map((font) => font.familyName), [expected], families);
  }
});
