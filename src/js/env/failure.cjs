// Explains an error that the program did not catch.

const { explainChunks } = require("./chunks.cjs");
const { inspect } = require("./inspect.cjs");
const { compileErrors } = require("./modules.cjs");
const { stop } = require("./output.cjs");
const { process } = require("./process.cjs");
const { locateError } = require("./stack.cjs");
const { explainUnsupported } = require("./unsupported.cjs");

const MISSING_AWAIT = ". Is an await missing? A call that nothing awaits needs .catch(…).";

/** @param {unknown} error */
function reportException(error, prefix = "") {
  try {
    if (process.emit("uncaughtException", error, prefix ? "unhandledRejection" : "uncaughtException")) return;
  } catch (nested) {
    error = nested;
  }
  fail(error, prefix);
}

/** @param {unknown} error */
function fail(error, prefix = "") {
  const location = locateError(error);
  const [cause, text] = classify(error, prefix);
  return stop(cause, text, location);
}

/** @param {unknown} reason @param {Promise<unknown>} promise */
function reportRejection(reason, promise) {
  if (!process.emit("unhandledRejection", reason, promise)) reportException(reason, "unhandled promise rejection: ");
}

/** Returns the keyword of the cause and its explanation. @param {unknown} error @param {string} prefix */
function classify(error, prefix) {
  try {
    if (!(error instanceof Error)) return ["uncaught-exception", (prefix || "it threw ") + inspect(error)];
    const unsupported = explainUnsupported(error);
    if (unsupported) return ["unsupported-api", unsupported];
    if (compileErrors.has(error) && error.message.endsWith(": ''"))
      return ["syntax-error", "SyntaxError: the file ends too early. Look for a missing bracket."];
    const advice = prefix && error.name === "node.Error" ? MISSING_AWAIT : explainChunks(error);
    return compileErrors.has(error) ? ["syntax-error", `${error}`] : ["uncaught-exception", `${prefix}${error}${advice}`];
  } catch {
    return ["uncaught-exception", "it threw a value that cannot be printed."];
  }
}

module.exports = { fail, reportException, reportRejection };
