// The main paths through the site in the browser that $ENGINE names: `make firefox` and `make webkit`.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync } from "node:fs";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { BINARY } from "../binary.mjs";
import { DIST, serve } from "../harness.mjs";
import { launch } from "./driver.mjs";

const ENGINE = process.env.ENGINE ?? "firefox";
const OUT = fileURLToPath(new URL(`../out/${ENGINE}`, import.meta.url));
const PLAY = "#1~balancing.with~events~false.speed~1.view~play.end";
const LOOP_SECONDS = 3;

const faultline = (...args) => execFileSync(BINARY, args, { encoding: "utf8", stdio: "pipe" }).trim();

/** Runs in the page, because WebKit's driver does not report the console. */
function reportErrors() {
  console.error = (...parts) => fetch(`/error/${encodeURIComponent(parts.join(" ").slice(0, 500))}`, { mode: "no-cors" }).catch(() => {});
  addEventListener("error", (event) => console.error(event.message));
  addEventListener("unhandledrejection", (event) => console.error(event.reason));
}

mkdirSync(OUT, { recursive: true });
faultline("animate", "1~chat.at~2s.end", "--to", `${2 + LOOP_SECONDS}s`, "--speed", "1", "-o", `${OUT}/poster.svg`);
const index = readFileSync(`${DIST}/index.html`, "utf8").replace("<script", `<script>(${reportErrors})()</script><script`);
const app = await serve({ root: DIST, pages: { "/": index, "/index.html": index } });
const blog = await serve({
  root: OUT,
  pages: {
    "/embed.html": `<!doctype html><h1>Blog</h1><iframe sandbox="allow-scripts" width="680" height="600" src="${app.url}/?embed=1&mode=play${PLAY}"></iframe>`,
    "/image.html": '<!doctype html><img src="poster.svg">',
  },
});
after(() => Promise.all([app.close(), blog.close()]));

/** Opens a page as a first-time visitor. The test fails if the app reports an error. */
async function open(t, url, options) {
  const browser = await launch(ENGINE, options);
  t.after(async () => {
    await browser.screenshot(`${OUT}/${t.name.replace(/\W+/g, "-")}.png`).finally(() => browser.close());
    assert.deepEqual(app.requests.splice(0).filter((path) => path.startsWith("/error/")), []);
  });
  await browser.open(url);
  return browser;
}

async function killBalancer(browser) {
  await browser.find(".health b", "%");
  await browser.clickNode("balancer");
  await browser.click("button", "Kill");
  await browser.find("#effect", "You killed balancer");
  await browser.find(".health .bad");
}

test("the first lesson reaches its result on a narrow, dark screen", async (t) => {
  const browser = await open(t, app.url, { width: 360, theme: "dark" });
  await browser.find('html[data-theme="dark"]');
  await browser.click("#app button", "It never arrives");
  await browser.click("#app button", "Kill");
  await browser.click("button", "Skip to the result");
  await browser.find(".outcome", "but it arrived");
  assert.equal(await browser.evaluate((term) => getComputedStyle(term).textDecorationLine, await browser.find(".term")), "underline");
});

test("Play shows the effect of a kill", async (t) => {
  await killBalancer(await open(t, `${app.url}/${PLAY}`));
});

test("a sandboxed embed on another origin can be played", async (t) => {
  const browser = await open(t, `${blog.url}/embed.html`);
  await browser.enterFrame("iframe");
  await killBalancer(browser);
});

test("runs have the same digests as on the command line", async (t) => {
  const browser = await open(t, "about:blank");
  const digestOf = (link) => JSON.parse(faultline("link", link)).digest ?? assert.fail(`${link} has no digest`);
  for (const run of ["chat.kill~sender-1~2s", "raft", "swim", "overload"]) {
    const link = `1~${run}.at~4s.end`;
    await browser.open(`${app.url}/#${link}`);
    await browser.find("#clock", "4.000");
    await browser.click("#share");
    const shared = await browser.until(() => document.querySelector("#link-moment")?.value);
    assert.equal(digestOf(shared), digestOf(faultline("link", link, "--at", "4s")), run);
  }
});

test("Share finds out whether the browser can encode a video for slides", async (t) => {
  const browser = await open(t, `${app.url}/#1~raft.at~4s.end`);
  await browser.find("#clock", "4.000");
  await browser.click("#share");
  await browser.click(".destinations label", "Slides");
  await browser.until(() => /Download MP4|cannot encode MP4/.test(document.querySelector(".dialog").textContent));
});

/** Runs in an SVG. Plays it until a time, and returns the indexes of the texts and messages that are visible then. */
async function playUntil(seconds) {
  const svg = document.documentElement;
  const frame = () => new Promise(requestAnimationFrame);
  while (svg.getCurrentTime() < seconds) await frame();
  svg.pauseAnimations();
  await frame();
  await frame();
  const isDisplayed = (element) => !element || (getComputedStyle(element).display !== "none" && isDisplayed(element.parentElement));
  const isVisible = (element) => isDisplayed(element) && element.getBoundingClientRect().width > 0;
  return { time: svg.getCurrentTime(), visible: [...svg.querySelectorAll("text, use")].flatMap((each, index) => (isVisible(each) ? [index] : [])) };
}

test("a poster shows nothing of its first loop in the second", async (t) => {
  const browser = await open(t, `${blog.url}/poster.svg`);
  // Seeking would reset the animations, and so hide any that are stuck.
  const second = await browser.evaluate(playUntil, LOOP_SECONDS + 1);
  const visibleAt = async (seconds) => {
    await browser.evaluate((seconds) => document.documentElement.setCurrentTime(seconds), seconds);
    return (await browser.evaluate(playUntil, 0)).visible;
  };
  // The paused picture can be a few frames behind the clock.
  const first = [];
  for (let lag = 0; lag < 0.3; lag += 0.02) first.push(await visibleAt((second.time - lag) % LOOP_SECONDS));
  assert(second.visible.length > 20);
  assert.deepEqual(second.visible.filter((index) => !first.flat().includes(index)), [], "left over");
  assert.deepEqual(first[0].filter((index) => first.every((frame) => frame.includes(index)) && !second.visible.includes(index)), [], "missing");

  await browser.open(`${blog.url}/image.html`);
  await sleep(1000 * LOOP_SECONDS);
  const before = await browser.screenshot();
  await sleep(500);
  assert(!before.equals(await browser.screenshot()), "it still moves in an <img>");
});
