// What a figure hears of the page around it, and what it tells that page: docs/embed.md has the messages. boot.js asks for
// this where the address says embed=1, so nobody else loads it.
(() => {
  const VERSION = 1;
  const query = new URLSearchParams(location.search);
  const onlyPlay = query.get("controls") === "min";
  if (onlyPlay) document.documentElement.classList.add("min-controls");

  // In a window of its own nobody is around.
  const around = parent === window ? null : parent;
  const say = (message) => around?.postMessage({ faultline: VERSION, ...message }, "*");

  /** Asks the wasm, which answers how the run stands, or what is wrong. */
  const ask = (what, value = "") => {
    const answer = wasm_bindgen.figure(what, String(value));
    if (!answer.startsWith("{")) throw new Error(answer);
    return JSON.parse(answer);
  };

  /** What the address says beyond what the app starts with; the instant first. */
  const SAID = ["t", "speed", "reveal", "panel", "loop"];
  const beginAt = (t) => ["show", "begins"].forEach((what) => ask(what, `at ${t}${/\d$/.test(t) ? "s" : ""}`));

  // boot.js calls this when the app has started, before anything is drawn.
  let starts;
  const started = new Promise((start) => (starts = start));
  window.faultlineFigure = () => {
    if (onlyPlay || query.get("panel")) faultlineLater(2); // their style
    for (const name of SAID) {
      const value = query.get(name);
      try {
        if (value && name === "t") beginAt(value);
        else if (value) ask(name, value);
      } catch (error) {
        console.warn(`Faultline passes over ${name}=${value}: ${error.message}`);
      }
    }
    starts();
    say({ event: "ready" });
  };
  addEventListener("error", ({ message }) => say({ event: "error", detail: { told: message } }));

  // The wasm calls this while something changes, at most five times a second, for a page that watches.
  let high;
  window.faultlineTold = (standing) => {
    const { marks, height, ...detail } = JSON.parse(standing);
    for (const mark of marks) say({ event: "marker", detail: mark });
    say({ event: "state", detail });
    // The stage would like to be so high; what stands under it is as high as it is.
    const rest = document.body.clientHeight - document.querySelector(".stage").clientHeight;
    if (high !== (high = Math.round(height + rest))) say({ event: "height", detail: { height: high } });
  };

  /** Whether anybody has done anything to it; otherwise there is nothing to come back to. */
  let touched = false;
  for (const event of ["pointerdown", "keydown"]) addEventListener(event, () => (touched = true), { passive: true });

  const OWN = {
    leave: () => ({ link: touched ? wasm_bindgen.here() : "" }),
    link: () => ({ link: wasm_bindgen.here() }),
  };

  /** Kept at the end of a long way. Out of sight there are no frames to go it by, and timers are slow. */
  async function arrived() {
    while (wasm_bindgen.figure("hasten", "") === "true") {
      const { port1, port2 } = new MessageChannel();
      await new Promise((go) => ((port1.onmessage = go), port2.postMessage(0)));
      port1.close();
    }
  }
  /** What may begin a long way, and is answered at its end; and what can only be done there. */
  const [GOES, WAITS] = [["seek", "show", "load"], ["act", "pick", "link", "leave"]];
  async function there(before) {
    await arrived();
    const standing = ask("state");
    return { ...standing, marks: [...before.marks, ...standing.marks] };
  }

  // One after another, in the order in which they came.
  let last = started;
  addEventListener("message", ({ source, data }) => {
    if (!around || source !== around || data?.faultline !== VERSION || typeof data.ask !== "string") return;
    const { id, ask: what, with: value } = data;
    const [answer, refuse] = [(detail) => say({ id, detail }), (error) => say({ id, error: String(error.message ?? error) })];
    last = last.then(async () => {
      try {
        if (what !== "leave") {
          touched ||= !["state", "watch", "theme", "light"].includes(what);
          await faultlineLater(2);
        }
        if (touched && WAITS.includes(what)) await arrived();
        const detail = Object.hasOwn(OWN, what) ? OWN[what]() : ask(what, value);
        // What is asked next need not wait for that: it may lead somewhere else.
        if (GOES.includes(what)) there(detail).then(answer, refuse);
        else answer(detail);
      } catch (error) {
        refuse(error);
      }
    });
  });
})();
