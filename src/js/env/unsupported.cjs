// Errors that name what a program needs and the simulator lacks.

const BUNDLE_ADVICE =
  "Bundle the program first: npx esbuild MAIN --bundle --platform=node --external:faultline/node --outfile=bundle.js (with --format=esm for top-level await)";
/** These stay undefined, so that a program can test for them with `typeof`. */
const MISSING_GLOBAL =
  /^(Deno|Bun|fetch|XMLHttpRequest|WebSocket|WebAssembly|Worker|MessageChannel|BroadcastChannel|WeakRef|FinalizationRegistry|Atomics|SharedArrayBuffer|Intl|URL|URLSearchParams|Blob|Event|EventTarget|AbortController|AbortSignal|\w+Stream|window|document|navigator|localStorage) is not defined$/;

class UnsupportedError extends Error {}

/** @param {string} name */
function unsupported(name, advice = "") {
  return new UnsupportedError(`${name} is not available in the simulator. ${advice}`.trim());
}

/**
 * Adds functions that fail when they are called, so that importing them does no harm.
 * @template {object} T
 * @param {string} owner @param {string} names Separated by spaces. @param {T} api
 */
function withUnsupported(owner, names, api, advice = "") {
  for (const name of names.split(" ")) {
    Reflect.set(api, name, function () {
      throw unsupported(`${owner}.${name}`, advice);
    });
  }
  return api;
}

/** Returns an explanation if a missing API caused the error. @param {Error} error */
function explainUnsupported(error) {
  if (error instanceof UnsupportedError) return error.message;
  const global = error instanceof ReferenceError && MISSING_GLOBAL.exec(error.message)?.[1];
  if (global) return unsupported(global, /Deno|Bun/.test(global) ? "Use readline and console.log, as in Node.js." : "").message;
  const missing = /^Could not find export '(.+)' in module 'node:(.+)'/.exec(error.message);
  return missing && unsupported(`${missing[2]}.${missing[1]}`).message;
}

module.exports = { BUNDLE_ADVICE, unsupported, withUnsupported, explainUnsupported };
