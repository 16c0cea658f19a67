// Collects the result of a turn.

const host = require("./host.cjs");
const { locateOutput } = require("./stack.cjs");

const MAX_OUTPUTS_PER_TURN = 20_000;
const MAX_MB_PER_TURN = 4;
/** A little more than the simulator keeps of a log line or an error, so that it still marks the cut. */
const MAX_TEXT_CHARS = 1_024;

let result = "";
let count = 0;
let lastLocation = "";
/** The text after the last newline of standard output and standard error. */
const unfinished = { O: "", E: "" };

/** @type {(text: string) => string} */
const toWellFormed = Function.prototype.call.bind(Reflect.get(String.prototype, "toWellFormed"));
/** @type {(text: string, part: string, from: number) => number} */
const indexOf = Function.prototype.call.bind(String.prototype.indexOf);

/** @param {string} tag @param {string} location @param {string} payload */
function emit(tag, location, payload) {
  result += tag + location + "\t" + payload + "\n";
  if (++count > MAX_OUTPUTS_PER_TURN)
    stopAtLimit(`it produced more than ${MAX_OUTPUTS_PER_TURN} messages, log lines and writes at once.`);
  if (result.length > MAX_MB_PER_TURN << 20) stopAtLimit(`it produced more than ${MAX_MB_PER_TURN} MB of output at once.`);
}

/** Writes to standard output or standard error. @param {"O" | "E"} tag @param {string} text @param {Function} entry See `locateOutput`. */
function write(tag, text, entry = write) {
  lastLocation = locateOutput(entry);
  for (let start = 0; start < text.length;) {
    const end = indexOf(text, "\n", start);
    if (end < 0) {
      unfinished[tag] += text.slice(start);
      if (unfinished[tag].length > MAX_MB_PER_TURN << 20)
        stopAtLimit(`it wrote more than ${MAX_MB_PER_TURN} MB without a newline.`);
      return;
    }
    const line = unfinished[tag] + text.slice(start, end);
    unfinished[tag] = "";
    emit(tag, lastLocation, line.length > MAX_TEXT_CHARS && tag === "E" ? line.slice(0, MAX_TEXT_CHARS) : line);
    start = end + 1;
  }
}

/** Returns the result and starts the next one. A log line ends with its turn, even without a newline. */
function takeResult() {
  if (unfinished.E) result += `E\t${unfinished.E.slice(0, MAX_TEXT_CHARS)}\n`;
  const taken = toWellFormed(result);
  result = unfinished.E = "";
  count = 0;
  return taken;
}

/** Ends the process. @param {string} cause A keyword of `StopCause`. @param {string} text @returns {never} */
function stop(cause, text, location = host.locate()) {
  const line = toWellFormed(text.slice(0, MAX_TEXT_CHARS).replace(/\s*\n\s*/g, " "));
  return host.halt(`${takeResult()}X${location}\t${cause} ${line}`);
}

/** Ends the process, and discards the outputs of this turn. @param {string} text */
function stopAtLimit(text) {
  result = unfinished.E = "";
  stop("output-limit", text);
}

module.exports = { emit, write, takeResult, stop, stopAtLimit, lastLocation: () => lastLocation };
