// node:readline and node:readline/promises, for standard input.

const { EventEmitter, iterate } = require("./events.cjs");
const { lineReaders, process } = require("./process.cjs");
const { unsupported } = require("./unsupported.cjs");

class Interface extends EventEmitter {
  closed = false;
  #prompt;
  /** @type {((line: string) => void) | undefined} */
  #answer;
  /** @type {ReturnType<typeof iterate> | undefined} */
  #iterator;

  #read = (/** @type {string} */ line) => {
    const answer = this.#answer;
    this.#answer = undefined;
    if (answer) answer(line);
    else this.emit("line", line);
  };

  /** @param {any} options The options, or the input. @param {any} [output] */
  constructor(options, output) {
    super();
    if ((options?.input ?? options) !== process.stdin) throw unsupported("readline with an input other than process.stdin");
    this.input = process.stdin.resume();
    this.output = options.output ?? output;
    this.#prompt = options.prompt ?? "> ";
    lineReaders.push(this.#read);
  }

  /** Passes the next line to the callback, or returns a promise of it. @param {string} query @param {any[]} rest */
  question(query, ...rest) {
    this.output?.write(query);
    this.resume();
    this.#answer = rest.find((argument) => typeof argument === "function");
    return this.#answer ? undefined : new Promise((resolve) => (this.#answer = resolve));
  }

  /** @param {string} prompt */
  setPrompt(prompt) {
    this.#prompt = prompt;
  }

  prompt() {
    this.output?.write(this.#prompt);
  }

  pause() {
    this.input.pause();
    return this;
  }

  resume() {
    this.input.resume();
    return this;
  }

  close() {
    if (this.closed) return;
    this.closed = true;
    lineReaders.splice(lineReaders.indexOf(this.#read), 1);
    this.emit("close");
  }

  [Symbol.asyncIterator]() {
    return (this.#iterator ??= iterate(this, "line"));
  }
}

/** @param {unknown} options @param {unknown} [output] */
const createInterface = (options, output) => new Interface(options, output);

module.exports = { Interface, createInterface, promises: { Interface, createInterface } };
