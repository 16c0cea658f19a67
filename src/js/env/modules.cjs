// Loads the program's files as CommonJS, ES or JSON modules. A module's name is its relative path, or `node:NAME`.

const host = require("./host.cjs");
const { BUILTINS, NODE_MODULES } = require("./builtins.cjs");
const { nextTick, rejections } = require("./loop.cjs");
const path = require("./path.cjs");
const { process } = require("./process.cjs");
const { findModule } = require("./resolve.cjs");
const { locateError, origins, programFiles } = require("./stack.cjs");
const { BUNDLE_ADVICE, unsupported } = require("./unsupported.cjs");

/** Only a file that does not compile as CommonJS is searched for this. */
const ES_SYNTAX = /(^|[;}/])\s*(import\s*[\w${*"']|export\b\s*[\w{*])|\bimport\.meta\b|\bawait\b/m;
/** How generated ES modules reach the object `bridge`. */
const BRIDGE = 'globalThis[Symbol.for("faultline.modules")]';

/** @type {Map<string, string>} */
const files = new Map();
/** @type {Map<string, { exports: any }>} */
const cache = new Map();
/** The compiled CommonJS files, and null for ES modules. @type {Map<string, Function | null>} */
const compiled = new Map();
/** The syntax errors in the program's files, as opposed to those of `JSON.parse`. @type {WeakSet<object>} */
const compileErrors = new WeakSet();
let main = "";
/** QuickJS cannot start to evaluate an ES module during another one, so `require` refuses where that could happen. */
let mayBeImporting = false;

const bridge = {
  load,
  /** @param {string} name @param {object} exports */
  define: (name, exports) => cache.set(name, { exports }),
  /** @param {string} name */
  meta: (name) => ({ url: `file:///${name}`, filename: `/${name}`, dirname: path.dirname(`/${name}`), main: name === main }),
};
Object.defineProperty(globalThis, Symbol.for("faultline.modules"), { value: bridge });

/** @param {string} base @param {string} specifier */
function resolve(base, specifier) {
  if (!/^(\.\.?(\/|$)|\/|file:)/.test(specifier)) return resolveBuiltin(specifier);
  const name = findModule(files, base, specifier.replace(/^file:/, ""));
  if (!name) throw Object.assign(new Error(`Cannot find module '${specifier}'`), { code: "MODULE_NOT_FOUND" });
  return name;
}

/** @param {string} specifier */
function resolveBuiltin(specifier) {
  const name = specifier.replace(/^node:/, "");
  if (Object.hasOwn(BUILTINS, name)) return `node:${name}`;
  if (name !== specifier || NODE_MODULES.test(name)) throw unsupported(`the module node:${name}`);
  if (/^(https?|jsr|npm):/.test(name)) throw unsupported(`the Deno import "${name}"`);
  const isFile = findModule(files, "", name);
  throw Object.assign(
    unsupported(`the npm package "${name}"`, isFile ? `For your own file, write "./${name}".` : BUNDLE_ADVICE),
    {
      code: "MODULE_NOT_FOUND",
    },
  );
}

/** Returns a file's text for the engine, which takes C strings. @param {string} name */
const sourceOf = (name) =>
  (files.get(name) ?? "")
    .replace(/^\uFEFF/, "")
    .replace(/^#!/, "//")
    .replaceAll("\0", "\\u0000");

/** @param {any} error @param {string} location Used if the error has none. */
function markCompileError(error, location) {
  if (!(error instanceof Error)) return error;
  if (error instanceof SyntaxError) compileErrors.add(error);
  if (!locateError(error)) origins.set(error, location);
  return error;
}

/** Returns the function of a CommonJS file, or null for an ES module. @param {string} name */
function compile(name) {
  if (/\.[cm]?tsx?$/.test(name)) throw markCompileError(unsupported(`TypeScript (${name})`, BUNDLE_ADVICE), `${name}:1`);
  if (name.endsWith(".mjs")) return null;
  if (!compiled.has(name)) {
    const source = sourceOf(name);
    try {
      compiled.set(
        name,
        host.evaluate(`(function (exports, require, module, __filename, __dirname) {${source}\n})`, name, false),
      );
    } catch (error) {
      if (name.endsWith(".cjs") || !ES_SYNTAX.test(source)) throw markCompileError(withoutWrapper(name) ?? error, `${name}:1`);
      compiled.set(name, null);
    }
  }
  return compiled.get(name);
}

/** Returns the syntax error of the bare file, in which an unbalanced brace cannot pair with the wrapper's. @param {string} name */
function withoutWrapper(name) {
  try {
    host.evaluate(`throw undefined;${sourceOf(name).trimEnd()}`, name, false);
  } catch (error) {
    return error;
  }
}

/** Returns the exports of a module, which runs the first time. @param {string} name @returns {any} */
function load(name) {
  if (!cache.has(name)) {
    if (!files.has(name)) bridge.define(name, BUILTINS[name.slice("node:".length)]());
    else if (name.endsWith(".json")) bridge.define(name, parseJson(name));
    else if (compile(name)) runCommonJs(name);
    else requireEsModule(name);
  }
  return cache.get(name)?.exports;
}

/** @param {string} name */
function parseJson(name) {
  try {
    return JSON.parse(sourceOf(name));
  } catch (error) {
    throw markCompileError(new SyntaxError(`${name}: ${/** @type {Error} */ (error).message}`), `${name}:1`);
  }
}

/** @param {string} name */
function runCommonJs(name) {
  const record = { exports: {}, id: name, filename: `/${name}`, parent: name === main ? null : {} };
  cache.set(name, record);
  try {
    compile(name)?.call(
      record.exports,
      record.exports,
      createRequire(name),
      record,
      record.filename,
      path.dirname(record.filename),
    );
  } catch (error) {
    cache.delete(name);
    throw error;
  }
}

/** @param {string} name */
function requireEsModule(name) {
  if (mayBeImporting) throw unsupported(`require() of the ES module ${name} after an import`, "Use import.");
  const evaluation = runEsModule(name);
  mayBeImporting = !cache.has(name);
  const error = rejections.get(evaluation);
  if (rejections.delete(evaluation)) throw error;
  if (mayBeImporting) throw new Error(`The ES module ${name} uses top-level await. Load it with import.`);
}

/** @param {string} name @returns {Promise<unknown>} */
function runEsModule(name) {
  const source = `import * as all from ${JSON.stringify(`/${name}`)}; ${BRIDGE}.define(${JSON.stringify(name)}, all);`;
  try {
    return host.evaluate(source, `node:import/${name}`, true);
  } catch (error) {
    const missing = /Could not find export '(.+?)'/.exec(String(error))?.[1];
    const importers = [name, ...compiled.keys(), ...files.keys()];
    throw markCompileError(error, (missing && importers.map((file) => findLine(file, "import", missing)).find(Boolean)) || "");
  }
}

/** Returns the first line with all of these texts. The engine does not locate a failed import. @param {string} name @param {string[]} texts */
function findLine(name, ...texts) {
  const index = sourceOf(name)
    .replaceAll("'", '"')
    .split("\n")
    .findIndex((line) => texts.every((text) => line.includes(text)));
  return index < 0 ? "" : `${name}:${index + 1}`;
}

/** @param {string} base */
function createRequire(base) {
  return Object.assign((/** @type {string} */ specifier) => load(resolve(base, specifier)), {
    main: cache.get(main),
    resolve: (/** @type {string} */ specifier) => `/${resolve(base, specifier)}`,
  });
}

host.resolveImport = (base, specifier) => {
  mayBeImporting = true;
  try {
    return resolve(base, specifier);
  } catch (error) {
    throw markCompileError(error, findLine(base, `"${specifier}"`));
  }
};

host.loadImport = (name) => {
  const quoted = JSON.stringify(name);
  if (files.has(name) && !name.endsWith(".json") && !compile(name)) {
    return `globalThis.Object.assign(import.meta, ${BRIDGE}.meta(${quoted}));${sourceOf(name).trimEnd()}`;
  }
  // Any other module runs now, because the engine needs the names of its exports.
  const names = Object.keys(Object(load(name))).filter((key) => key !== "default" && /^[\p{L}_$][\p{L}\d_$]*$/u.test(key));
  const exports = names.map((key, index) => `const _${index} = all.${key}; export { _${index} as ${key} };`);
  return `const all = ${BRIDGE}.load(${quoted}); export default all; ${exports.join("")}`;
};

function runMain() {
  const [first, ...entries] = JSON.parse(host.sources);
  for (const [file, text] of entries) {
    const name = path.resolve(file).slice(1);
    files.set(name, text);
    programFiles[name] = true;
  }
  main = resolve("", `./${first}`);
  process.argv.push(`/${main}`);
  if (compile(main)) return void load(main);
  runEsModule(main).catch((error) => nextTick(require("./failure.cjs").reportException, error));
  // Node.js evaluates an ES module in a promise job, so its other jobs precede the ticks.
  host.runJobs();
}

module.exports = { compileErrors, createRequire, runMain };
