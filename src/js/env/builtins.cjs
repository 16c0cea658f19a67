// The modules that a program can import.

const { process } = require("./process.cjs");
const { promises, timers } = require("./timers.cjs");
const { unsupported, withUnsupported } = require("./unsupported.cjs");

/** The other modules of Node.js, which must not be mistaken for npm packages. */
const NODE_MODULES =
  /^(async_hooks|child_process|cluster|dgram|dns|http[s2]?|net|querystring|repl|stream|tls|v8|vm|worker_threads|zlib)(\/|$)/;
const FILE_ADVICE = "Read input with readline, log with console.error, and store data with node.disk of faultline/node.";
const FILE_FUNCTIONS = "access appendFile close mkdir open read readFile readdir rename rm stat unlink writeFile";

/** @param {string} url */
const fileURLToPath = (url) => url.replace(/^file:\/\//, "");

function createFs() {
  /** @param {string} name */
  const writer = (name) => (/** @type {unknown} */ file, /** @type {string | Uint8Array} */ data) => {
    if (file === 1 || file === "/dev/stdout") process.stdout.write(data);
    else if (file === 2 || file === "/dev/stderr") process.stderr.write(data);
    else throw unsupported(`fs.${name} to a file`, FILE_ADVICE);
    return typeof data === "string" ? require("./buffer.cjs").Buffer.byteLength(data) : data.length;
  };
  const missing = `${FILE_FUNCTIONS.replace(/\w+/g, "$& $&Sync")} write createReadStream createWriteStream`;
  return {
    ...withUnsupported("fs", missing, {}, FILE_ADVICE),
    promises: withUnsupported("fs.promises", FILE_FUNCTIONS, {}, FILE_ADVICE),
    writeSync: writer("writeSync"),
    writeFileSync: writer("writeFileSync"),
    appendFileSync: writer("appendFileSync"),
    existsSync: () => false,
    fsyncSync() {},
  };
}

/** @type {Record<string, () => object>} */
const BUILTINS = {
  assert: () => require("./assert.cjs").loose,
  "assert/strict": () => require("./assert.cjs").strict,
  buffer: () => ({ Buffer: require("./buffer.cjs").Buffer, atob, btoa }),
  console: () => require("./console.cjs"),
  crypto: () => require("./crypto.cjs"),
  events: () => require("./events.cjs").events,
  "faultline/node": () => require("./faultline-node.cjs"),
  fs: createFs,
  "fs/promises": () => createFs().promises,
  module: () => ({ createRequire: (/** @type {string} */ url) => require("./modules.cjs").createRequire(fileURLToPath(url)) }),
  os: () =>
    withUnsupported("os", "cpus freemem homedir networkInterfaces tmpdir totalmem", { EOL: "\n", hostname: () => "localhost" }),
  path: () => withUnsupported("path", "format parse relative", { ...require("./path.cjs") }),
  perf_hooks: () => ({ performance }),
  process: () => process,
  readline: () => require("./readline.cjs"),
  "readline/promises": () => require("./readline.cjs").promises,
  string_decoder: () => ({ StringDecoder: require("./buffer.cjs").StringDecoder }),
  timers: () => ({ ...timers, promises }),
  "timers/promises": () => promises,
  tty: () => ({ isatty: () => false }),
  url: () =>
    withUnsupported("url", "URL parse", {
      fileURLToPath,
      pathToFileURL: (/** @type {string} */ path) => ({ href: `file://${path}` }),
    }),
  util: () => require("./util.cjs"),
};

module.exports = { BUILTINS, NODE_MODULES };
