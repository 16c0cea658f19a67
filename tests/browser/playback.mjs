// @ts-nocheck
// Makes playback cheap: a page draws few frames, and plays faster than real time while a test waits for a result.

/**
 * For a context, before the page: limits playback to 12 frames per second, because 60 occupy a core without a GPU. The run
 * keeps its speed. A paused or hurried page gets every frame.
 */
export function limitFrameRate() {
  const MIN_FRAME_MS = 80;
  const request = window.requestAnimationFrame.bind(window);
  /** @type {Map<number, FrameRequestCallback>} */
  const callbacks = new Map();
  let [lastId, lastTime, isRequested] = [0, 0, false];

  /** @type {FrameRequestCallback} */
  const runFrame = (time) => {
    const isLimited = !window.isHurrying && document.querySelector("#play[aria-label=Pause]");
    if (isLimited && time - lastTime < MIN_FRAME_MS) return void request(runFrame);
    [lastTime, isRequested] = [time, false];
    for (const [id, callback] of [...callbacks]) {
      try {
        // An earlier callback may have canceled this one.
        if (callbacks.delete(id)) callback(time);
      } catch (error) {
        reportError(error);
      }
    }
  };
  window.requestAnimationFrame = (callback) => {
    if (!isRequested) request(runFrame);
    isRequested = true;
    callbacks.set(++lastId, callback);
    return lastId;
  };
  window.cancelAnimationFrame = (id) => void callbacks.delete(id);
}

/** For a page, before it loads: stops a seek after its first frame, until the test calls `window.resumeSeek()`. */
export function holdSeek() {
  const request = window.requestAnimationFrame.bind(window);
  /** @type {FrameRequestCallback[]} */
  const held = [];
  window.requestAnimationFrame = (callback) => request((time) => (document.querySelector(".journey") ? held.push(callback) : callback(time)));
  window.resumeSeek = () => {
    window.requestAnimationFrame = request;
    request(() => held.forEach((callback) => request(callback)));
  };
}

/**
 * Runs in the page. While `isOn`, each animation frame lasts 100 ms on the page's clock, the most that playback accepts.
 * @param {Element} _root
 * @param {boolean} isOn
 */
function setHurrying(_root, isOn) {
  if (!("isHurrying" in window)) {
    const request = window.requestAnimationFrame.bind(window);
    let [last, lead] = [performance.now(), 0];
    window.requestAnimationFrame = (callback) =>
      request((time) => {
        // The callbacks of one frame share a timestamp.
        if (time > last && window.isHurrying) lead += Math.max(0, 100 - (time - last));
        last = time;
        callback(time + lead);
      });
  }
  window.isHurrying = isOn;
}

/**
 * Hurries playback until an element is visible. The app gets the frames of a slow machine, only sooner, so the run and its
 * pauses stay the same. The element must stay: a hurried run may pass a brief state unseen.
 * @param {import("playwright-core").Locator} target in the top frame
 */
export async function playUntil(target) {
  await hurried(target.page(), () => target.waitFor({ timeout: 120_000 }));
}

/**
 * Hurries playback until `wait` resolves.
 * @param {import("playwright-core").Page | import("playwright-core").FrameLocator} page
 * @param {() => Promise<unknown>} wait
 */
export async function hurried(page, wait) {
  const root = page.locator("html");
  await root.evaluate(setHurrying, true);
  await wait();
  await root.evaluate(setHurrying, false);
}
