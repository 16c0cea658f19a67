// Finds the file that a path in an import names. The page's import of files uses it too. The command line resolves on disk, in
// src/cli/test/sources.rs, and tests/fixtures/modules.json has the cases on which all must agree.

const path = require("./path.cjs");

const FILE_SUFFIXES = ["", ".js", ".mjs", ".cjs", ".json"];
const INDEX_FILES = ["/index.js", "/index.mjs", "/index.cjs", "/index.json"];

/** @typedef {{ has(name: string): boolean, get(name: string): string | undefined }} Files By relative path. */

/** @param {string} stem */
const asFile = (stem) => FILE_SUFFIXES.map((suffix) => stem + suffix);
/** @param {string} folder */
const asIndex = (folder) => INDEX_FILES.map((name) => folder + name);
/** @param {string} name */
const relative = (name) => name.replace(/^\/+/, "");
/** @param {Files} files @param {string[]} candidates */
const firstOf = (files, candidates) => candidates.map(relative).find((candidate) => files.has(candidate));

/** Returns the candidates for the `main` of a folder's package.json. @param {Files} files @param {string} folder */
function asDeclaredMain(files, folder) {
  const manifest = files.get(relative(`${folder}/package.json`));
  if (manifest === undefined) return [];
  try {
    const main = path.resolve(folder, JSON.parse(manifest.trim()).main);
    return [...asFile(main), ...asIndex(main)];
  } catch {
    // The manifest is not JSON, or names no path.
    return [];
  }
}

/**
 * A file precedes a folder's `main`, which precedes its index. TypeScript is found so that it can be refused with advice.
 * @param {Files} files
 * @param {string} importer
 * @param {string} specifier
 */
function findModule(files, importer, specifier) {
  const target = path.resolve(importer, "..", specifier);
  const isFolder = /(^|\/)\.{0,2}$/.test(specifier);
  const asFolder = [...asDeclaredMain(files, target), ...asIndex(target)];
  const candidates = isFolder ? [...asFolder, ...asFile(target)] : [...asFile(target), ...asFolder];
  const typescript = [`${target}.ts`, `${target}/index.ts`, target.replace(/js$/, "ts")];
  return firstOf(files, [...candidates, ...typescript]);
}

/** Returns the entry file that the program's own package.json names. @param {Files} files */
const findDeclaredMain = (files) => firstOf(files, asDeclaredMain(files, "/"));

module.exports = { findDeclaredMain, findModule };
