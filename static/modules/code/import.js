// Turns dropped or picked files into a program.

import { findDeclaredMain, findModule } from "../../../src/js/env/resolve.cjs";
import { tr } from "./dom.js";

/** @import { Code } from "./model" */
/** @typedef {{ path: string, file: File }} Upload */

/** These three follow src/scenario. A document has 256 KiB, of which the rest of the scenario needs a part. */
const MAX_CODE_KB = 240;
const MAX_FILES = 256;
const MAX_PATH_BYTES = 200;
/** The entries that are visited in a dropped folder. */
const MAX_ENTRIES = 5000;

const IGNORED = /(^|\/)(node_modules|\.[^/]*|package-lock\.json)(\/|$)/;
const SCRIPT = /\.[cm]?js$/;
const TYPESCRIPT = /(?<!\.d)\.[cm]?tsx?$/;

/** An error whose message is for the user. */
export class ImportError extends Error {}

/** @param {string} name */
export const isSourceName = (name) => SCRIPT.test(name) || TYPESCRIPT.test(name);

/** @param {string} path */
export const isValidPath = (path) =>
  new Blob([path]).size <= MAX_PATH_BYTES && !/[\\:\p{C}]/u.test(path) && path.split("/").every((part) => !/^\.{0,2}$/.test(part));

/** @type {(files: Iterable<File>) => Upload[]} */
export const pickedFiles = (files) => [...files].map((file) => ({ path: file.webkitRelativePath || file.name, file }));

/**
 * Lists the files of a drop, with those in its folders. Call it during the event.
 * @param {DataTransfer} transfer
 */
export async function droppedFiles(transfer) {
  const entries = [...transfer.items].flatMap((item) => item.webkitGetAsEntry() ?? []);
  if (!entries.some((entry) => entry.isDirectory)) return pickedFiles(transfer.files);
  /** @type {Upload[]} */
  const uploads = [];
  for (const entry of entries) {
    if (entry.isFile) {
      const file = await new Promise((resolve, reject) => /** @type {FileSystemFileEntry} */ (entry).file(resolve, reject));
      uploads.push({ path: entry.fullPath.slice(1), file });
      continue;
    }
    const reader = /** @type {FileSystemDirectoryEntry} */ (entry).createReader();
    /** @type {() => Promise<FileSystemEntry[]>} */
    const nextBatch = () => new Promise((resolve, reject) => reader.readEntries(resolve, reject));
    for (let batch = await nextBatch(); batch.length > 0; batch = await nextBatch()) {
      entries.push(...batch.filter(({ name }) => !IGNORED.test(name)));
      if (entries.length > MAX_ENTRIES) throw new ImportError(tr("The folder has more than {limit} files.", { limit: MAX_ENTRIES }));
    }
  }
  return uploads;
}

/**
 * Returns the program after an import. One folder replaces the program, and anything else is added to it.
 * @param {Upload[]} uploads
 * @param {Code} current
 * @param {string} scenario its name, which may resemble that of the entry file
 * @returns {Promise<{ code: Code, count: number }>}
 */
export async function importFiles(uploads, current, scenario) {
  const root = `${uploads[0]?.path.split("/")[0]}/`;
  const isFolder = uploads.every(({ path }) => path.startsWith(root));
  const relative = uploads.map(({ path, file }) => ({ path: isFolder ? path.slice(root.length) : path, file }));
  const sources = await selectSources(relative.filter(({ path }) => !IGNORED.test(path)), isFolder);
  const kept = Object.entries(isFolder ? {} : current.files).filter(([path]) => !sources.some((source) => source.path === path));
  checkLimits([...sources, ...kept.map(([path, text]) => ({ path, file: new File([text], path) }))]);
  const added = await Promise.all(sources.map(async (source) => [source.path, await readText(source)]));
  const files = Object.fromEntries([...kept, ...added]);
  const scripts = added.map(([path]) => path).filter((path) => !path.endsWith(".json"));
  const main = guessEntry(scripts, files, scenario, isFolder ? undefined : current.main);
  return { code: { main, files }, count: added.length };
}

/** @type {(uploads: Upload[], needsScript: boolean) => Promise<Upload[]>} */
async function selectSources(uploads, needsScript) {
  const scripts = [];
  for (const upload of uploads) {
    const isExecutable = !upload.file.name.includes(".") && /^#!.*\bnode\b/.test(await upload.file.slice(0, 80).text());
    if (isExecutable || SCRIPT.test(upload.path)) scripts.push(upload);
  }
  const typescript = uploads.find(({ path }) => TYPESCRIPT.test(path));
  if (typescript && scripts.every(({ path }) => path.includes(".config."))) {
    const advice = "{path} is TypeScript. Bundle your entry file first: esbuild ENTRY.ts --bundle --platform=node --outfile=main.js";
    throw new ImportError(tr(advice, { path: typescript.path }));
  }
  const sources = [...scripts, ...uploads.filter(({ path }) => path.endsWith(".json"))];
  if ((needsScript ? scripts : sources).length === 0) throw new ImportError(tr("No JavaScript file was found (.js, .mjs or .cjs)."));
  return sources;
}

/** @param {Upload[]} sources */
function checkLimits(sources) {
  if (sources.length > MAX_FILES) throw new ImportError(tr("A program can have at most {limit} files.", { limit: MAX_FILES }));
  const invalid = sources.find(({ path }) => !isValidPath(path));
  if (invalid) throw new ImportError(tr("“{path}” is not a relative path such as lib/node.js.", { path: invalid.path }));
  const size = Math.ceil(sources.reduce((sum, { file }) => sum + file.size, 0) / 1000);
  if (size <= MAX_CODE_KB) return;
  const [{ path }] = sources.toSorted((a, b) => b.file.size - a.file.size);
  throw new ImportError(tr("The files have {size} kB, and the limit is {limit} kB. The largest is {path}.", { size, limit: MAX_CODE_KB, path }));
}

/** @param {Upload} upload */
async function readText({ path, file }) {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(await file.arrayBuffer()).replaceAll("\r\n", "\n");
  } catch {
    throw new ImportError(tr("{path} cannot be read as UTF-8 text.", { path }));
  }
}

/**
 * @param {string[]} scripts the candidates
 * @param {Record<string, string>} files
 * @param {string} scenario
 * @param {string} [current] stays the entry if the candidates are only libraries
 */
function guessEntry(scripts, files, scenario, current) {
  const stem = (/** @type {string} */ path) => path.replace(/^.*\//, "").replace(SCRIPT, "");
  const byPath = new Map(Object.entries(files));
  const importsOf = (/** @type {string} */ path) =>
    [...files[path].matchAll(/(?:require|import|from)[\s(]*["'](\.[^"'\n]*)/g)].map((match) => findModule(byPath, path, match[1]));
  const imported = new Set(Object.keys(files).flatMap(importsOf));
  const isLibrary = (/** @type {string} */ path) => imported.has(path) || /^(export |module\.exports|exports\.)/m.test(files[path]);
  if (current && (scripts.includes(current) || scripts.every(isLibrary))) return current;
  const declared = findDeclaredMain(byPath);
  const topics = scenario.split("-").filter((word) => word !== "write");
  /** @type {((path: string) => boolean)[]} From the strongest sign to the weakest. */
  const signs = [
    (path) => path === declared,
    // The command line has these two signs in the same order (src/cli/test/sources.rs).
    (path) => /^main\.[cm]?js$/.test(path),
    (path) => /^index\.[cm]?js$/.test(path),
    (path) => !/\b(tests?|spec|config)\b/.test(path),
    (path) => !isLibrary(path),
    (path) => topics.some((topic) => path.toLowerCase().includes(topic)),
    (path) => ["main", "index"].includes(stem(path)),
    (path) => files[path].startsWith("#!"),
    (path) => !path.includes("/"),
  ];
  return signs.reduce((left, sign) => (left.some(sign) ? left.filter(sign) : left), scripts.toSorted())[0];
}
