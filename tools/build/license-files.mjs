// Adds LICENSES.txt, with the licenses of the simulator and of everything that a downloaded figure contains.

import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

const TARGET = "wasm32-unknown-unknown";
const XZ_SCRIPT = "tools/node_modules/xz-decompress/dist/package/xz-decompress.js";

/** @param {string[]} args */
const cargo = (...args) => execFileSync("cargo", [...args, "--quiet", "--features", "site"], { encoding: "utf8", maxBuffer: 64 << 20 });

/**
 * Returns a crate's license texts. If it offers MIT as one choice, that is enough.
 * @param {string} folder
 * @param {string} license an SPDX expression
 */
function licenseTexts(folder, license) {
  const files = readdirSync(folder, { withFileTypes: true }).filter((file) => file.isFile() && /^(licen[cs]e|copying)/i.test(file.name));
  const mit = files.filter((file) => /mit/i.test(file.name) && !license.includes(" AND "));
  return (mit.length ? mit : files).map((file) => readFileSync(join(folder, file.name), "utf8").trim()).join("\n\n");
}

/** Returns one notice per distinct license text, with the crates in the wasm that have it. */
function crateNotices() {
  const tree = cargo("tree", "--target", TARGET, "--edges", "normal,no-proc-macro", "--prefix", "none");
  const linked = new Set(tree.match(/^\S+ \S+/gm));
  const { packages } = JSON.parse(cargo("metadata", "--format-version", "1", "--filter-platform", TARGET));
  /** @type {Map<string, string>} */
  const crates = new Map();
  for (const { name, version, license, repository, manifest_path: manifest } of packages) {
    if (!linked.has(`${name} v${version}`)) continue;
    const text = licenseTexts(dirname(manifest), license ?? "");
    crates.set(text, `${crates.get(text) ?? ""}${name} ${version} (${license}) ${repository ?? ""}\n`);
  }
  return [...crates].map(([text, names]) => `${names}\n${text}`);
}

/** @param {string} bundle the folder of the build */
export function addLicenseFile(bundle) {
  const scripts = ["font.js", "quickjs.js"].map((script) => readFileSync(join(bundle, `${script}.LICENSE.txt`), "utf8"));
  const xz = `xz.js contains xz-decompress (MIT).\n${/\/\*!(.*?)\*\//s.exec(readFileSync(XZ_SCRIPT, "utf8"))?.[1]}`;
  const notices = ["Faultline (MIT or Apache-2.0) and the software in it have these licenses.", ...crateNotices(), ...scripts, xz];
  writeFileSync(join(bundle, "LICENSES.txt"), notices.join(`\n\n${"-".repeat(80)}\n\n`));
}
