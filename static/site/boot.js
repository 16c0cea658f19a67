// Starts the page: downloads and instantiates the wasm, whose `main` replaces the loading screen with the app, and shows
// an error if that fails.
//
// This replaces Trunk's inline module script, because the page must also start
//   - under `Content-Security-Policy: script-src 'self' 'wasm-unsafe-eval'`, which forbids inline scripts;
//   - in `<iframe sandbox="allow-scripts">` and from file://. The origin is opaque there, so module scripts and fetch need
//     CORS headers, which most static hosts do not send. Classic scripts do not.
(() => {
  const { wasm: wasmUrl, wasmBytes } = document.currentScript.dataset;
  // The query of this script's URL identifies the build. Scripts that are loaded later must be from the same one.
  const { search: version } = new URL(document.currentScript.src);
  const embedded = new URLSearchParams(location.search).get("embed") === "1";

  const loadScript = (name) =>
    new Promise((onload, reject) => {
      const onerror = () => reject(new Error(`cannot load ${name}`));
      document.head.append(Object.assign(document.createElement("script"), { src: name + version, onload, onerror }));
    });

  /** Returns undefined where the browser denies storage, as it does in sandboxed frames. */
  const stored = (read) => {
    try {
      return read();
    } catch {
      return undefined;
    }
  };

  // lang.js replaces this function with its own. Without a language, it offers the browser's.
  window.faultlineSpeak = (language) => loadScript("lang.js").then(() => faultlineSpeak(language));
  const language = stored(() => new URLSearchParams(location.search).get("lang") ?? localStorage.getItem("faultline.language"));
  const speaks = language && language !== "en" && faultlineSpeak(language).catch(() => {});

  const fail = (error) => {
    console.error(error);
    if (parent !== window) parent.postMessage({ faultlineLoading: "failed" }, "*");
    const status = document.querySelector("#boot p");
    if (!status) return stopped(error);
    document.querySelector("#boot progress").remove();
    status.setAttribute("role", "alert");
    status.textContent =
      typeof WebAssembly === "object"
        ? `Faultline could not start: ${error.message ?? error}`
        : "Faultline needs WebAssembly, which this browser does not have or does not allow here.";
  };

  /** What stands there when it has stopped for good, with the way back to where it was. */
  const stopped = (error) => {
    if (document.getElementById("stopped")) return;
    const told = (tag, words, more = {}) => Object.assign(document.createElement(tag), { textContent: window.faultlineSays?.(words) ?? words }, more);
    const page = told("section", "", { id: "stopped" });
    page.setAttribute("role", "alertdialog");
    page.setAttribute("aria-label", "Faultline has stopped");
    const address = location.href.replace(/#.*/, "") + (here ? `#${here}` : location.hash);
    const back = told("a", "Open this moment again", { href: address });
    // An address that differs in its fragment alone would not load the page anew.
    back.onclick = () => setTimeout(() => location.reload());
    const lost = "This is a mistake of ours, not of yours. Nothing is lost: this link leads back to the last moment before it.";
    const words = String(error.message ?? error).replace(/\/\S*\/registry\/src\/[^/]*\//, ""); // where it was built
    page.append(told("h1", "Faultline has stopped"), told("p", lost), told("p", ""), told("pre", words));
    page.children[2].append(back);
    document.body.append(page);
    back.focus();
  };
  let here = "";

  // The wasm calls this when it has found a mistake in itself, with the link to where it was. What it cannot say itself,
  // as that it is out of memory, ends in the same place.
  window.faultlineStopped = (message, fragment) => {
    here = fragment;
    console.error(message);
    stopped(message);
  };
  addEventListener("error", ({ error }) => {
    if (typeof WebAssembly === "object" && error instanceof WebAssembly.RuntimeError) stopped(error);
  });

  let start = async () => {
    // wasm-bindgen's script follows this one, so it has run by DOMContentLoaded.
    const parsed = new Promise((resolve) => document.addEventListener("DOMContentLoaded", resolve));
    const [response] = await Promise.all([faultlineDownload(wasmUrl, Number(wasmBytes)), parsed, speaks]);
    if (typeof wasm_bindgen !== "function") throw new Error("its loader did not arrive");
    await wasm_bindgen({ module_or_path: response });
  };

  // BEGIN TRANSITIONAL: glue that moves to Rust. Delete through END TRANSITIONAL, and make `start` above a const.
  let running = false;
  // What was done survives that the page is loaded again, where the browser lets us keep it.
  const [KEPT, DRAFT] = ["faultline", "faultline.draft"];
  const kept = stored(() => {
    const [address, fragment] = JSON.parse(sessionStorage.getItem(KEPT)) ?? [];
    const again = performance.getEntriesByType("navigation")[0]?.type === "reload";
    return again && address === location.href ? fragment : undefined;
  });
  // How much of each lesson was done is shown in the gallery: the most there ever was.
  const LESSONS = "faultline.lessons";
  const learn = () => {
    if (figure) return; // what ticks in a figure, nobody did
    try {
      const [name, done] = wasm_bindgen.learnt().split(" ");
      const all = JSON.parse(localStorage.getItem(LESSONS)) ?? {};
      if (Number(done) > (all[name] ?? 0)) localStorage.setItem(LESSONS, JSON.stringify({ ...all, [name]: Number(done) }));
    } catch {
      // It does not run yet, or there is nowhere to keep it.
    }
  };
  // Before another scenario is chosen, or gone on to.
  for (const turn of ["change", "click"]) addEventListener(turn, learn, true);
  addEventListener("pagehide", () => {
    learn();
    try {
      sessionStorage.removeItem(KEPT);
      sessionStorage.removeItem(DRAFT);
      // What has stopped for good has its own way back.
      const stands = running && !document.getElementById("stopped");
      if (stands) sessionStorage.setItem(DRAFT, wasm_bindgen.draft(""));
      if (stands) sessionStorage.setItem(KEPT, JSON.stringify([location.href, `${wasm_bindgen.here()} ${wasm_bindgen.learnt().split(" ")[2]}`]));
    } catch {
      // There is nowhere to keep it.
    }
  });

  const figure = embedded;
  const heard = figure && loadScript("figure.js").catch(() => {});
  window.faultlineLater = () => {};
  const instantiate = start;
  start = async () => {
    await instantiate();
    await heard;
    running = true;
    const open = (what) => {
      wasm_bindgen.open(what, !!speaks);
      window.faultlineFigure?.();
      const draft = stored(() => sessionStorage.getItem(DRAFT));
      if (draft && !figure) wasm_bindgen.draft(draft);
    };
    if (kept || !/[?&]src=/.test(location.search)) return open(kept);
    await new Promise((opened, failed) => {
      window.faultlineOpen = (what) => opened(open(what));
      loadScript("source.js").catch(failed);
    });
  };
  // END TRANSITIONAL

  const loadExtras = () => {
    loadScript("later.js").catch(console.warn);
    if (!embedded && !language && !/^en/.test(navigator.language)) faultlineSpeak().catch(console.warn);
  };
  start().then(loadExtras, fail);
})();
