// @ts-nocheck
// What every browser test stands on: the built page, a static host, the Chromium that is here.
//
//   const stage = await setUp();                        // one browser and one host for a test file
//   test("…", async (t) => {
//     const page = await stage.open(t, "#…", { width: 375 });   // started; closed after the test
//   });
//
// A test fails if its page writes an error to the console, throws, or asks for a file that is not there.
// No sleeps and no retries: wait for what is seen (`page.getByRole(…).waitFor()`), or for a state.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { createRequire } from "node:module";
import { after } from "node:test";
import { fileURLToPath } from "node:url";
import { withTools } from "./frame.mjs";
import { serve } from "../../tools/server.mjs";
import { DIST } from "./dist.mjs";
import { browserEnvironment, REGION } from "./environment.mjs";
import { settled } from "./gestures.mjs";
import { limitFrameRate } from "./playback.mjs";
import { IS_LONG } from "./sample.mjs";

export { DIST, serve };

const here = (path) => fileURLToPath(new URL(path, import.meta.url));
const where = (part) => execFileSync("sh", [here("../../tools/setup.sh"), "where", part], { encoding: "utf8" }).trim();

const PACKAGES = where("npm");

/** An npm package: they live outside the checkout, where `import` does not look. */
export const load = createRequire(`${PACKAGES}/`);

/** The strictest policy that the page promises to start under. */
export const STRICT_CSP =
  "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; connect-src 'self'";

/** The Chromium that is here, headless. */
export function launch(flags = [], env = browserEnvironment(PACKAGES)) {
  return load("playwright-core").chromium.launch({
    executablePath: where("browser"),
    env,
    args: [
      ...flags,
      "--disable-quic",
      "--no-first-run",
      "--disable-background-networking",
      "--disable-component-update",
      "--disable-sync",
      // A page that is still gliding is not where a click was meant to go.
      "--disable-smooth-scrolling",
      // The headless shell and the full browser render text differently by default; screenshots must match in both.
      "--font-render-hinting=slight",
      "--disable-font-subpixel-positioning",
      // There is no GPU in CI; without these flags Chromium warns about WebGL on the console.
      "--disable-gpu",
      "--use-angle=swiftshader",
      "--enable-unsafe-swiftshader",
    ],
  });
}

/**
 * Opens `url` in a context of its own; `errors` grows with whatever goes wrong in the page or its frames. A plain link opens
 * the whole scenario with its tools, unless `firstVisit` is set. `fewFrames` limits the frame rate of playback, and `noPoster`
 * leaves the animation out of the loading screen.
 */
export async function visit(browser, url, { width = 1280, height = 800, theme = "light", reducedMotion = false, firstVisit = false, ...more } = {}) {
  const { fewFrames = false, noPoster = false, ...context } = more;
  const options = {
    viewport: { width, height },
    colorScheme: theme,
    reducedMotion: reducedMotion ? "reduce" : "no-preference",
    // What is kept for use without a connection has a test of its own, and would ask for every file in each of the others.
    serviceWorkers: "block",
    ...REGION,
    ...context,
  };
  const page = await (await browser.newContext(options)).newPage();
  if (fewFrames) await page.context().addInitScript(limitFrameRate);
  // static/site/poster.js shows no poster in a window of this name.
  if (noPoster) await page.context().addInitScript(() => window === top && (window.name = "faultline-figure"));
  page.setDefaultTimeout(60_000); // the page shares 2 cores with another browser and a compiler
  const errors = [];
  page.on("console", (message) => message.type() === "error" && errors.push(message.text()));
  page.on("pageerror", (error) => errors.push(String(error)));
  // What the page itself breaks off, by going elsewhere, is no failure.
  const failed = (request) => request.failure()?.errorText !== "net::ERR_ABORTED";
  page.on("requestfailed", (request) => failed(request) && errors.push(`${request.url()}: ${request.failure()?.errorText}`));
  await page.goto(firstVisit ? url : withTools(url));
  return { page, errors };
}

/**
 * Waits until the app stands, in a page or in a frame of one, and hears keys: it colours the page last. «Loading» is gone
 * before that, and where the first drawing took its time, so may be a whole turn of the browser's.
 */
export const started = (page) => page.locator("html[data-theme]").waitFor({ state: "attached" });

/** One browser and one host of the built page for a test file; both are closed after its last test. */
export async function setUp({ root = DIST, ...hosting } = {}) {
  assert(existsSync(`${root}/index.html`), `there is no built page in ${root}: run «make build» first`);
  const host = await serve({ root, ...hosting });
  const browser = await launch();
  after(() => Promise.all([browser.close(), host.close()]));

  /** Any page, with the error watch: for the test `t`, which ends its life. */
  const goto = async (t, url, options) => {
    const { page, errors } = await visit(browser, url, { fewFrames: !IS_LONG, ...options });
    t.after(async () => {
      const found = [...errors]; // not what closing breaks off
      await page.context().close();
      assert.deepEqual(found, [], "errors in the browser's console");
    });
    return page;
  };

  return {
    root,
    browser,
    host,
    goto,
    /** The built page at `#fragment` or `?query#fragment`, when the app has mounted. */
    open: async (t, fragment = "", options) => {
      // The poster takes a fifth of a page load. A visitor who has the app in the cache sees none either.
      const page = await goto(t, `${host.url}/${fragment}`, { noPoster: !IS_LONG && !options?.firstVisit, ...options });
      await started(page);
      return page;
    },
  };
}

/**
 * A picture for people to look at, in tests/browser/out/ (which git ignores). No test reads it, so only `make test-long`
 * takes it. The page has been drawn afterward in either case.
 */
export async function screenshot(page, name) {
  if (!IS_LONG) return settled(page);
  mkdirSync(here("out"), { recursive: true });
  await page.screenshot({ path: here(`out/${name}.png`) });
}

/** What axe-core finds seriously wrong with a page, as lines. */
export async function wrong(page) {
  await page.evaluate(load("axe-core").source);
  const { violations } = await page.evaluate(() => window.axe.run(document, { resultTypes: ["violations"] }));
  return violations
    .flatMap((rule) => rule.nodes.map((node) => `${rule.id}: ${rule.help}: ${node.target.join(" ")}: ${node.failureSummary}`));
}
