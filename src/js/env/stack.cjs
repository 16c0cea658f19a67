// Stack traces, and the lines of the program to which errors and outputs are attributed.

const host = require("./host.cjs");

/** @typedef {NodeJS.CallSite[]} Sites */

const MAX_FRAMES = 12;
/** Enough to locate most outputs. Capturing frames is the largest cost of one. */
const USUAL_FRAMES = 6;
/** The names of functions that only pass on a message or a log line. The line that calls one says more. */
const HELPER =
  /^[_#]?(sync|async|retry|do)?_?(send|reply|respond|rpc|write|emit|output|print|log|debug|info|warn|error)_?(to|raw|json|line|msg|message|reply|response|request|rpc|error|sync|async)?$/i;

const NativeError = Error;
const { captureStackTrace } = Error;
const setFrameLimit = /** @type {(frames: number) => void} */ (
  Object.getOwnPropertyDescriptor(Error, "stackTraceLimit")?.set?.bind(Error)
);
/** An array, which the native `onError` can tell apart quickly. */
const captured = Object.assign([], { stack: /** @type {Sites} */ ([]) });
const nativeStack = /** @type {PropertyDescriptor} */ (Object.getOwnPropertyDescriptor(Error.prototype, "stack"));
/** @type {(error: unknown) => Sites} */
const sitesOf = Function.prototype.call.bind(/** @type {() => Sites} */ (nativeStack.get));
/** The program's files, as keys. @type {Record<string, boolean>} */
const programFiles = Object.create(null);
/** @type {Record<string, boolean>} */
const helperNames = Object.create(null);
/** The locations of errors whose stack has no line of the program. @type {WeakMap<object, string>} */
const origins = new WeakMap();

// An error stores its call sites, which become text only if its stack is read.
setFrameLimit(MAX_FRAMES);
Error.prepareStackTrace = host.onError ?? onError;
// A program must not get hold of the functions that called it.
delete Object.getPrototypeOf(sitesOf(new Error())[0]).getFunction;
watchThrows();
Object.defineProperties(Error, {
  stackTraceLimit: { value: MAX_FRAMES, writable: true },
  prepareStackTrace: { value: undefined, writable: true },
});
Object.defineProperty(Error.prototype, "stack", {
  get() {
    const sites = sitesOf(this);
    return Array.isArray(sites) ? formatStack(this, sites) : sites;
  },
});
Error.captureStackTrace = (target) => {
  const value = formatStack(target, sitesOf(new NativeError()));
  Object.defineProperty(target, "stack", { value, writable: true, configurable: true });
};

/** It has no branch, so that it takes as many steps as the native one. @param {unknown} error @param {Sites} sites */
function onError(error, sites) {
  host.sites = [sites, host.sites][+(error === host.thrown)];
  host.thrown = error;
  return sites;
}

/** @param {NodeJS.CallSite} site */
const isInProgram = (site) => programFiles[/** @type {string} */ (site.getFileName())];
/** @param {NodeJS.CallSite | undefined} site */
const lineOf = (site) => (site ? site.getFileName() + ":" + site.getLineNumber() : "");

/** @param {object} error @param {Sites} sites */
function formatStack(error, sites) {
  const frames = sites.filter(isInProgram).map((site) => `\n    at ${site.getFunctionName() || "<anonymous>"} (${lineOf(site)})`);
  return NativeError.prototype.toString.call(error) + frames.join("");
}

host.locate = (sites = sitesOf(new NativeError())) => (Array.isArray(sites) ? lineOf(sites.find(isInProgram)) : "");

/** Returns the line at which an error was created, or another value was thrown. @param {any} error */
function locateError(error) {
  if (error instanceof NativeError) return host.locate(sitesOf(error) ?? []) || (origins.get(error) ?? "");
  return Object.is(error, host.thrown) ? host.locate(host.sites) : "";
}

/** Returns the line that is producing output, outside the program's own helpers if possible. @param {Function} entry The function that it called. */
function locateOutput(entry) {
  const location = findCaller(entry, USUAL_FRAMES) || findCaller(entry, MAX_FRAMES);
  watchThrows();
  return location;
}

/** Returns an empty string if more frames may give a better answer. @param {Function} entry @param {number} frames */
function findCaller(entry, frames) {
  setFrameLimit(frames);
  captureStackTrace(captured, entry);
  setFrameLimit(MAX_FRAMES);
  const sites = captured.stack;
  let helper;
  for (let index = 0; index < sites.length; index++) {
    const site = sites[index];
    const file = /** @type {string} */ (site.getFileName());
    if (!programFiles[file]) continue;
    // The executor of a promise counts as part of the function that creates the promise.
    const name =
      site.getFunctionName() ||
      (sites[index + 1]?.getFunctionName() === "Promise" && (sites[index + 2]?.getFunctionName() ?? "rpc"));
    if (!name || !(helperNames[name] ??= HELPER.test(name))) return file + ":" + site.getLineNumber();
    helper = site;
  }
  return sites.length === frames && frames < MAX_FRAMES ? "" : lineOf(helper);
}

/** After it has captured a stack, QuickJS reports no `throw` of a non-error to `onError` until something is caught. */
function watchThrows() {
  try {
    throw captured;
  } catch {
    host.thrown = captured;
  }
}

module.exports = { programFiles, origins, locateError, locateOutput };
