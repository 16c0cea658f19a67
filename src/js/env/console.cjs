// `console`. As in Node.js, `log`, `info` and `debug` write to standard output.

const { format, formatAll, inspect } = require("./inspect.cjs");
const { clock } = require("./loop.cjs");
const { process } = require("./process.cjs");

class Console {
  /** @param {any} options The two streams, or standard output. @param {any} [errors] */
  constructor(options, errors) {
    const stdout = options.stdout ?? options;
    const stderr = options.stderr ?? errors ?? stdout;
    const [counts, starts] = [new Map(), new Map()];
    /** @param {unknown[]} values */
    const log = (...values) => void stdout.write(formatAll(values) + "\n");
    /** @param {unknown[]} values */
    const error = (...values) => void stderr.write(formatAll(values) + "\n");
    const timeLog = (label = "default") => log(`${label}: ${(clock.monotonic - starts.get(label)) / 1e3}ms`);
    Object.assign(this, {
      log,
      info: log,
      debug: log,
      table: log,
      group: log,
      groupEnd() {},
      error,
      warn: error,
      /** @param {unknown} value @param {object} [settings] */
      dir: (value, settings) => log(inspect(value, settings)),
      /** @param {unknown[]} values */
      trace: (...values) => error(Object.assign(new Error(format(...values)), { name: "Trace" }).stack),
      /** @param {unknown} condition @param {unknown[]} values */
      assert: (condition, ...values) => void (condition || error("Assertion failed:", format(...values))),
      count: (label = "default") => log(`${label}: ${counts.set(label, (counts.get(label) ?? 0) + 1).get(label)}`),
      countReset: (label = "default") => void counts.delete(label),
      time: (label = "default") => void starts.set(label, clock.monotonic),
      timeLog,
      timeEnd: timeLog,
    });
  }
}

module.exports = Object.assign(new Console(process), { Console });
