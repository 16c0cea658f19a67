// What figures cost the page that they stand in: processor time of all of the browser's processes while nobody looks at
// them, beside the same page without them, and the memory of ten.
//
//   make bench ONLY=embeds
//   FAULTLINE_DIST=dist node tools/embeds.mjs

import { DIST, launch, visit } from "../tests/browser/harness.mjs";
import { cpu, median, memory } from "./processes.mjs";
import { serve } from "./server.mjs";

/** How long a stretch is, in milliseconds, and how many there are of each page, one after the other in turn. */
const STRETCH = Number(process.env.STRETCH ?? 4000);
const TURNS = Number(process.env.TURNS ?? 5);

const app = await serve({ root: DIST });
const frame = `<iframe src="${app.url}/?embed=1#1.chat" sandbox="allow-scripts allow-same-origin" width="640" height="400"></iframe>`;
const element = `<faultline-figure src="${app.url}/#1.chat" style="height: 400px"></faultline-figure>`;
const script = `<script src="${app.url}/embed.js"></script>`;
/** The least that an animated figure can be: a canvas as large, cleared, and twenty dots, as often as the browser asks. */
const bare = `<canvas width="640" height="400"></canvas><script>
  const cx = document.querySelector("canvas").getContext("2d");
  const frame = (now) => {
    cx.clearRect(0, 0, 640, 400);
    for (let i = 0; i < 20; i++) cx.beginPath(), cx.arc((now / 9 + 97 * i) % 640, 20 * i + 9, 3, 0, 7), cx.fill();
    requestAnimationFrame(frame);
  };
  requestAnimationFrame(frame);
</script>`;
/** What stands between two figures of an article. */
const words = `<div style="height: 500px"></div>`;
const page = (top, below = "") => `<!doctype html><title>Blog</title><p>Words</p>${top}<div style="height: 20000px"></div>${below}`;
/** Reads the page from its top to its end and back, and says in its title when that is done, and how many figures are awake. */
const reader = `<script type="module">
  const wait = () => new Promise((done) => setTimeout(done, 1500));
  for (let y = 0; y <= 9000; y += 900) scrollTo(0, y), await wait();
  scrollTo(0, 0);
  await wait();
  const awake = [...document.querySelectorAll("iframe, faultline-figure")].filter((one) => !one.shadowRoot || one.shadowRoot.querySelector("iframe"));
  document.title = "read " + awake.length;
</script>`;
const blog = await serve({
  pages: {
    "/blank/": page("", ""),
    "/frame/": page(frame, ""),
    "/bare/": page(bare, ""),
    "/element/": page(script + element, ""),
    "/ten-blank/": page("", reader),
    "/ten-frames/": page(`${frame}${words}`.repeat(10), reader),
    "/ten-elements/": page(script + `${element}${words}`.repeat(10), reader),
  },
});

/** All frames have started that are there. */
const settled = async (page) => {
  for (const frame of page.frames().slice(1)) await frame.locator("#clock").waitFor().catch(() => {}); // it was let go of
  await page.waitForTimeout(1000);
};

/** Milliseconds of processor time a second, with a browser of its own that shows a page; `far` away from its top. */
async function idle(path, far) {
  const browser = await launch();
  const { page } = await visit(browser, `${blog.url}${path}`);
  await page.waitForTimeout(1500);
  await settled(page);
  if (far) await page.evaluate(() => scrollTo(0, 9000));
  await page.waitForTimeout(6000); // what began with the page has ended
  const taken = cpu();
  await page.waitForTimeout(STRETCH);
  const spent = (taken() * 1000) / STRETCH;
  await browser.close();
  return spent;
}

/** Megabytes of the browser when a page has been read, those private to its renderers, and how many figures are awake.
 * Playwright has no hand in the page: it would keep everything that is downloaded in the page's memory. */
async function held(path) {
  const browser = await launch();
  const session = await browser.newBrowserCDPSession();
  await session.send("Target.createTarget", { url: `${blog.url}${path}`, width: 1280, height: 800 });
  let targets;
  let read;
  while (!read) {
    await new Promise((done) => setTimeout(done, 500));
    targets = (await session.send("Target.getTargets")).targetInfos;
    read = targets.map(({ title }) => /^read (\d+)$/.exec(title)).find(Boolean);
  }
  // What nobody holds any more is not held.
  for (const { targetId } of targets) {
    const { sessionId } = await session.send("Target.attachToTarget", { targetId, flatten: false });
    for (const id of [1, 2, 3]) {
      await session.send("Target.sendMessageToTarget", { sessionId, message: JSON.stringify({ id, method: "HeapProfiler.collectGarbage" }) });
    }
  }
  await new Promise((done) => setTimeout(done, 3000));
  const sizes = memory();
  await browser.close();
  return [...sizes, Number(read[1])];
}

const rows = { "a blank page": ["/blank/", false], "a frame, far away": ["/frame/", true], "an element, far away": ["/element/", true], "a frame that runs": ["/frame/", false], "a bare canvas": ["/bare/", false] };
const spent = Object.fromEntries(Object.keys(rows).map((name) => [name, []]));
for (let turn = 0; turn < TURNS; turn++) for (const [name, [path, far]] of Object.entries(rows)) spent[name].push(await idle(path, far));
for (const [name, all] of Object.entries(spent)) console.log(`embeds: ${name.padEnd(22)} ${median(all).toFixed(1).padStart(6)} ms of processor time a second`);

const none = await held("/ten-blank/");
for (const [name, path] of [["ten frames", "/ten-frames/"], ["ten elements", "/ten-elements/"]]) {
  const holds = await held(path);
  const [all, pages] = none.map((size, i) => ((holds[i] - size) / 10).toFixed(1));
  console.log(`embeds: ${name.padEnd(22)} ${all.padStart(6)} MB each, ${pages} of it private to the renderer; ${holds[2]} of them awake`);
}
await blog.close();
await app.close();
