// Takes one turn. turn.rs defines the text of its input and its result.

const host = require("./host.cjs");
const disk = require("./disk.cjs");
const { clock, runTask } = require("./loop.cjs");
const { runMain } = require("./modules.cjs");
const { emit, lastLocation, takeResult } = require("./output.cjs");
const { process, receiveLine } = require("./process.cjs");
const { seed, random } = require("./random.cjs");
const { origins } = require("./stack.cjs");
const { nextDue, runDueTimers, runImmediates } = require("./timers.cjs");

const MAX_PID = 2 ** 22;
/** @type {(text: string, separator: string, limit: number) => string[]} */
const split = Function.prototype.call.bind(String.prototype.split);
/** @type {(() => unknown) | undefined} */
let getState;

// What faultline/node cannot do with the APIs of Node.js.
Object.defineProperty(process, Symbol.for("faultline"), {
  value: { disk: disk.storage, origins, lastLocation, show: (/** @type {() => unknown} */ callback) => (getState = callback) },
});

/** @param {string} json */
function start(json) {
  const settings = JSON.parse(json);
  seed(settings.seed[0], settings.seed[1]);
  process.pid = 2 + Math.floor(random() * MAX_PID);
  disk.restore(settings.disk);
  require("./costs.cjs");
  runMain();
}

function showState() {
  emit("V", "", require("./state.cjs").encodeState(getState?.()));
}

host.turn = (input) => {
  const header = split(input, " ", 3);
  const tagIndex = header[0].length + header[1].length + "  0 ".length;
  const tag = input[tagIndex];
  clock.monotonic = +header[0];
  clock.wall = +header[1];
  if (tag === "L") runTask(receiveLine, input.slice(tagIndex + 1));
  else if (tag === "T") runDueTimers();
  else if (tag === "D") runTask(disk.completeWrite);
  else if (tag === "S") runTask(start, input.slice(tagIndex + 1));
  if (tag !== "V") runImmediates();
  if (getState && header[2] === "1") runTask(showState);
  const due = nextDue();
  if (due < Infinity) emit("T", "", "" + due);
  return takeResult();
};
