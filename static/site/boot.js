// Starts the page: downloads and instantiates the wasm, whose `main` replaces the loading screen with the app, and shows
// an error if that fails.
//
// This replaces Trunk's inline module script, because the page must also start
//   - under `Content-Security-Policy: script-src 'self' 'wasm-unsafe-eval'`, which forbids inline scripts;
//   - in `<iframe sandbox="allow-scripts">` and from file://. The origin is opaque there, so module scripts and fetch need
//     CORS headers, which most static hosts do not send. Classic scripts do not.
import { compileEngine } from "../modules/engine.js";
import { corner, report, showFailure } from "../modules/failure.js";
import { loadScenarios, loadScript, requireScript, requireStyles } from "../modules/parts.js";
import { isStandalone, reopensAsEmbed } from "../modules/standalone.js";

(() => {
  const engineFiles = JSON.parse(document.currentScript.dataset.wasm);
  // For the scripts that are loaded later.
  window.faultlineRequire = requireScript;
  window.faultlineCorner = corner;

  /** Returns undefined where the browser denies storage, as it does in sandboxed frames. */
  const stored = (read) => {
    try {
      return read();
    } catch {
      return undefined;
    }
  };

  // lang.js replaces this function with its own.
  window.faultlineSpeak = (language) => requireScript("lang.js", () => window.faultlineWords).then(() => faultlineSpeak(language));
  const language = stored(() => new URLSearchParams(location.search).get("lang") ?? localStorage.getItem("faultline.language"));
  const speaks = language && language !== "en" && faultlineSpeak(language).catch(() => {});

  const fail = (error) => {
    console.error(error);
    if (document.getElementById("boot")) showFailure(`Faultline could not start: ${error.message ?? error}`, () => location.reload());
    else stopped(error);
  };

  /** What stands there when it has stopped for good, with the way back to where it was. */
  const stopped = (error) => {
    if (document.getElementById("stopped")) return;
    const told = (tag, words, more = {}) => Object.assign(document.createElement(tag), { textContent: window.faultlineSays?.(words) ?? words }, more);
    const page = told("section", "", { id: "stopped" });
    page.setAttribute("role", "alertdialog");
    page.setAttribute("aria-label", "Faultline has stopped");
    const address = location.href.replace(/#.*/, "") + (here ? `#${here}` : location.hash);
    const back = told("a", "Restore the simulation", { href: address });
    // An address that differs in its fragment alone would not load the page anew.
    back.onclick = () => setTimeout(() => location.reload());
    const lost = "This is a bug in Faultline. Your work is not lost: the link below restores the state just before the error.";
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

  const start = async () => {
    await window.faultlinePosterShown;
    // It arrives while the wasm does. After a failure, the app asks for it again.
    loadScenarios(window.faultlineFirstScenario ?? "", false).catch(() => {});
    const bindings = requireScript("faultline.js", () => typeof wasm_bindgen === "function");
    // Without the typeface, the app starts with a system font.
    const font = loadScript("font.js", () => window.faultlineFont).then(() => window.faultlineFont, () => {});
    const [module] = await Promise.all([compileEngine(engineFiles), bindings, requireStyles(), speaks, font]);
    await wasm_bindgen({ module_or_path: module });
  };

  if (reopensAsEmbed()) return;
  report("started");
  if (typeof WebAssembly !== "object") return showFailure("Faultline requires WebAssembly, which is unsupported or disabled in this browser.");
  start().then(() => isStandalone || requireScript("later.js", () => window.faultlineFilm), fail);
})();
