// Packs a `Download` of src/player/embedding/download.rs. The build bundles this module into a classic script.

import { strToU8, zipSync } from "fflate";

const URL_LIFETIME_MS = 60_000;

/** @type {Map<string, [string, string][]>} The paths and texts of each kit that has arrived (tools/build/kit-files.mjs). */
const kits = new Map();
window.faultlineAddKit = (name, files) => void kits.set(name, files);

/**
 * Returns the files of the simulator that no kit repeats: both forms of the wasm, and a built-in scenario.
 * @param {string} scenario
 * @param {RequireScript} requireScript
 */
async function simulatorFiles(scenario, requireScript) {
  /** @type {import("../modules/engine.js").EngineFile} */
  const { path, script } = JSON.parse(document.querySelector("script[data-wasm]")?.getAttribute("data-wasm") ?? "");
  let base64 = "";
  window.faultlineWasm = (text) => (base64 = text);
  await requireScript(script, () => base64);
  delete window.faultlineWasm;
  const files = { [path]: strToU8(atob(base64), true), [script]: strToU8(`faultlineWasm("${base64}");\n`) };
  await window.faultlineLoadScenarios?.(scenario, true);
  const json = window.faultlineScenario?.(scenario);
  if (json) files[`scenarios/${scenario}.js`] = strToU8(`faultlineAddScenario(${JSON.stringify(scenario)}, ${JSON.stringify(json)});\n`);
  return Object.entries(files);
}

window.faultlineZip = async (json, requireScript) => {
  /** @type {{ files: [string, string][], kits: [string, string][], scenario: string }} */
  const download = JSON.parse(json);
  /** @type {Record<string, Uint8Array>} */
  const files = {};
  for (const [path, text] of download.files) files[path] = strToU8(text);
  for (const [name, folder] of download.kits) {
    await requireScript(`kits/${name}.js`, () => kits.has(name));
    for (const [path, text] of kits.get(name) ?? []) files[folder + path] = strToU8(text);
    if (name !== "engine") continue;
    for (const [path, bytes] of await simulatorFiles(download.scenario, requireScript)) files[folder + path] = bytes;
  }
  const url = URL.createObjectURL(new Blob([new Uint8Array(zipSync(files))], { type: "application/zip" }));
  setTimeout(() => URL.revokeObjectURL(url), URL_LIFETIME_MS);
  return url;
};
