// Adds a script for each built-in scenario that the site's wasm leaves out. build.rs converts them to JSON, so they are
// exactly the documents that other builds contain.

import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const EXERCISES = readdirSync("static/course");

/**
 * Returns whether a file of the bundle is the document, the page or a poster of an exercise.
 * @param {string} path
 */
export const isExerciseFile = (path) => EXERCISES.some((name) => path.includes(`/${name}`));

/**
 * Returns the file from the latest run of build.rs. Cargo keeps a folder for every configuration that it has built.
 * @param {boolean} release
 */
function findDownloads(release) {
  const builds = join(process.env.CARGO_TARGET_DIR ?? "target", "wasm32-unknown-unknown", release ? "wasm-release" : "debug", "build");
  const candidates = readdirSync(builds).map((folder) => join(builds, folder, "out", "downloads.json"));
  const [latest] = candidates.filter((path) => existsSync(path)).sort((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs);
  if (!latest) throw new Error(`${builds} has no downloads.json; build the wasm with the feature "site"`);
  return latest;
}

/**
 * Writes `scenarios/NAME.js`, and returns the names of all built-in scenarios and exercises.
 * @param {string} bundle the folder of the build
 * @param {boolean} release
 */
export function addScenarioFiles(bundle, release) {
  /** @type {Record<string, string>} */
  const documents = JSON.parse(readFileSync(findDownloads(release), "utf8"));
  mkdirSync(join(bundle, "scenarios"), { recursive: true });
  for (const [name, json] of Object.entries(documents)) {
    writeFileSync(join(bundle, "scenarios", `${name}.js`), `faultlineAddScenario(${JSON.stringify(name)}, ${JSON.stringify(json)});\n`);
  }
  const files = readdirSync("static/scenarios").filter((file) => file.endsWith(".toml"));
  return [...files.map((file) => file.replace(".toml", "")), ...EXERCISES].sort();
}
