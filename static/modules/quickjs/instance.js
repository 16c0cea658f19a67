// One wasm instance of QuickJS, and the page's side of src/js/env/host.d.cts.
//
// It calls the exports of quickjs-wasi directly, because that package's own wrapper can only be created asynchronously.
// A program can reach nothing but the imports below, and only numbers and strings pass through them.

/**
 * @typedef {object} Platform
 * @property {WebAssembly.Module} module with the limits of tools/build/wasm-limits.mjs
 * @property {Record<string, string>} environment the files of src/js/env
 * @property {(index: number, x: number, y: number) => number} math
 *
 * @typedef {number} Handle The address of a value. Whatever creates one must free it.
 * @typedef {{ bytes: Uint8Array, host: Handle }} Snapshot The memory above the stack, between two turns.
 */

const PAGE_BYTES = 1 << 16;
const POINTER_BYTES = 4;
const MAX_ARGUMENTS = 3;
/** What the environment may use to start, and to find the line at which a program was stopped. */
const SPARE = { polls: 10, fuel: 50_000_000, bytes: 16 << 20 };
const NOT_IMPLEMENTED = 52;
/** What an import returns when it has left an exception pending. */
const THROWN = 0;

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** Unwinds the wasm stack, which the program cannot catch. The instance takes no turn afterwards. */
export class Halt {
  /** @param {string} [result] The result of the turn, unless it ran out of polls. */
  constructor(result) {
    this.result = result;
  }
}

export class Instance {
  /** The polls since the last call of `allow`. */
  polls = 0;
  #maxPolls = 0;
  /** @type {any} */
  #wasm;
  #platform;
  #stackBytes;
  #host = 0;
  /** Room for the arguments of a call or the length of a string. */
  #scratch;

  /** @param {Platform} platform @param {Snapshot} [snapshot] */
  constructor(platform, snapshot) {
    this.#platform = platform;
    this.#wasm = new WebAssembly.Instance(platform.module, this.#imports()).exports;
    const { memory, __stack_pointer: stackPointer } = this.#wasm;
    this.#stackBytes = stackPointer.value;
    this.#scratch = stackPointer.value -= (MAX_ARGUMENTS + 1) * POINTER_BYTES;
    if (snapshot) {
      memory.grow((snapshot.bytes.length - this.#heapBytes()) / PAGE_BYTES);
      new Uint8Array(memory.buffer).set(snapshot.bytes, this.#stackBytes);
      this.#host = snapshot.host;
    }
    this.#allowSpare();
    if (!snapshot) this.#boot();
  }

  /** @returns {Snapshot} */
  snapshot() {
    return { bytes: new Uint8Array(this.#wasm.memory.buffer.slice(this.#stackBytes)), host: this.#host };
  }

  /** Sets the limits for the next calls. @param {number} polls @param {number} fuel @param {number} heapBytes */
  allow(polls, fuel, heapBytes) {
    this.polls = 0;
    this.#maxPolls = polls;
    this.#wasm.fuel.value = fuel;
    this.#wasm.sparePages.value = Math.max(0, (heapBytes - this.#heapBytes()) / PAGE_BYTES);
  }

  /** @param {string} sources */
  setSources(sources) {
    this.#setOnHost("sources", this.#newString(sources));
  }

  /** @param {string} input */
  turn(input) {
    const result = this.#callForText("turn", input);
    if (result !== undefined) return result;
    this.#callHost("fail", [this.#wasm.qjs_get_exception()]);
    throw new TypeError("the environment failed");
  }

  /** Returns the keyword of the `StopCause` behind an exception from `turn`. @param {unknown} error */
  causeOf(error) {
    if (error instanceof Halt || this.#wasm.fuel.value < 0) return "cpu-limit";
    if (this.#wasm.sparePages.value < 0) return "memory-limit";
    // Either the browser's stack is full, which Firefox calls an InternalError, or the one at the start of the memory.
    const isOverflow = error instanceof Error && ["RangeError", "InternalError"].includes(error.name);
    return isOverflow || this.#wasm.__stack_pointer.value < PAGE_BYTES ? "stack-limit" : "unavailable";
  }

  /** Returns the line at which the program was stopped. Its frames are still in the memory, because nothing returned. */
  locateStop() {
    try {
      this.#allowSpare();
      // If the stack is full, the outermost frames make room.
      if (this.#wasm.__stack_pointer.value < PAGE_BYTES) this.#wasm.__stack_pointer.value = this.#scratch;
      return this.#callForText("locate") ?? "";
    } catch {
      return "";
    }
  }

  #heapBytes() {
    return this.#wasm.memory.buffer.byteLength - this.#stackBytes;
  }

  #allowSpare() {
    this.allow(SPARE.polls, SPARE.fuel, this.#heapBytes() + SPARE.bytes);
  }

  #boot() {
    const wasm = this.#wasm;
    wasm._initialize();
    wasm.qjs_init();
    // The program could catch the error of QuickJS's own stack limit.
    wasm.qjs_set_max_stack_size(0);
    wasm.qjs_set_interrupt_handler(1);
    wasm.qjs_set_promise_rejection_handler(1);
    wasm.qjs_set_module_loader(1);
    this.#host = wasm.qjs_new_object();
    for (const name of Object.keys(this.#functions)) {
      this.#setOnHost(
        name,
        this.#withText(name, (address, length) => wasm.qjs_new_host_function(address, length, 0)),
      );
    }
    const boot = this.#evaluate(this.#platform.environment["boot.cjs"], "node:boot.cjs", 0);
    if (this.#call(boot, [wasm.qjs_dup_value(this.#host)]) === THROWN) throw new TypeError("the environment failed to start");
  }

  /** @type {Record<string, (...args: Handle[]) => Handle>} */
  #functions = {
    read: (file) => this.#newString(this.#platform.environment[this.#toText(file)]),
    evaluate: (source, file, isModule) =>
      this.#evaluate(this.#toText(source), this.#toText(file), this.#wasm.qjs_get_bool(isModule)),
    runJobs: () => {
      while (this.#wasm.qjs_is_job_pending()) if (this.#wasm.qjs_execute_pending_job() < 0) return THROWN;
      return this.#wasm.qjs_get_undefined();
    },
    math: (...args) => {
      const [index, x, y] = args.map((handle) => this.#wasm.qjs_get_float64(handle));
      return this.#wasm.qjs_new_number(this.#platform.math(index, x, y));
    },
    charge: (polls) => {
      this.#charge(Math.max(0, Math.floor(this.#wasm.qjs_get_float64(polls)) || 0));
      return this.#wasm.qjs_get_undefined();
    },
    halt: (result) => {
      throw new Halt(this.#toText(result));
    },
  };

  /** @returns {Record<string, Record<string, (...args: number[]) => number | void>>} */
  #imports() {
    const refuse = () => NOT_IMPLEMENTED;
    return {
      env: {
        host_call: (name, nameLength, _this, count, args) =>
          this.#functions[this.#decode(name, nameLength)](...this.#words(args, count)),
        host_interrupt: () => this.#charge(1),
        host_promise_rejection: (promise, reason, isHandled) => {
          const result = this.#callHost("trackRejection", [promise, reason, this.#wasm.qjs_new_number(isHandled)]);
          this.#wasm.qjs_free_value(result || this.#wasm.qjs_get_exception());
        },
        host_module_normalize: (base, specifier) => {
          const name = this.#callForText("resolveImport", this.#decode(base), this.#decode(specifier));
          return name === undefined ? THROWN : this.#encode(name).address;
        },
        host_module_load: (name, lengthAddress) => {
          const source = this.#callForText("loadImport", this.#decode(name));
          if (source === undefined) return THROWN;
          const { address, length } = this.#encode(source);
          this.#words(lengthAddress, 1)[0] = length;
          return address;
        },
        host_get_timezone_offset: () => 0,
      },
      wasi_snapshot_preview1: {
        clock_time_get: (_clock, _precision, address) => void this.#words(address, 2).fill(0),
        random_get: () => 0,
        fd_close: refuse,
        fd_fdstat_get: refuse,
        fd_seek: refuse,
        fd_write: refuse,
      },
    };
  }

  /** @param {number} polls */
  #charge(polls) {
    this.polls += polls;
    if (this.polls > this.#maxPolls) throw new Halt();
  }

  /** @param {string} source @param {string} file @param {number} isModule */
  #evaluate(source, file, isModule) {
    return this.#checked(
      this.#withText(source, (code, length) => this.#withText(file, (name) => this.#wasm.qjs_eval(code, length, name, isModule))),
    );
  }

  /** @param {string} name @param {Handle} value */
  #setOnHost(name, value) {
    this.#withText(name, (key) => this.#wasm.qjs_set_prop_string(this.#host, key, value));
    this.#wasm.qjs_free_value(value);
  }

  /** Returns undefined if the function threw. @param {string} name @param {string[]} args */
  #callForText(name, ...args) {
    const result = this.#callHost(
      name,
      args.map((text) => this.#newString(text)),
    );
    if (result === THROWN) return undefined;
    const text = this.#toText(result);
    this.#wasm.qjs_free_value(result);
    return text;
  }

  /** @param {string} name @param {Handle[]} args */
  #callHost(name, args) {
    return this.#call(
      this.#withText(name, (key) => this.#wasm.qjs_get_prop_string(this.#host, key)),
      args,
    );
  }

  /** Calls a function, and frees it and its arguments. @param {Handle} callee @param {Handle[]} args */
  #call(callee, args) {
    this.#words(this.#scratch, args.length).set(args);
    const result = this.#wasm.qjs_call(callee, this.#host, args.length, this.#scratch);
    for (const handle of [callee, ...args]) this.#wasm.qjs_free_value(handle);
    return this.#checked(result);
  }

  /** @param {Handle} result */
  #checked(result) {
    if (!this.#wasm.qjs_is_exception(result)) return result;
    this.#wasm.qjs_free_value(result);
    return THROWN;
  }

  /** @param {string} text */
  #newString(text) {
    return this.#withText(text, this.#wasm.qjs_new_string);
  }

  /** @param {Handle} value */
  #toText(value) {
    const address = this.#wasm.qjs_get_string_len(value, this.#scratch);
    const text = this.#decode(address, this.#words(this.#scratch, 1)[0]);
    this.#wasm.qjs_free_cstring(address);
    return text;
  }

  /** @param {string} text @param {(address: number, length: number) => number} use */
  #withText(text, use) {
    const { address, length } = this.#encode(text);
    const result = use(address, length);
    this.#wasm.wasm_free(address);
    return result;
  }

  /** Allocates a C string. @param {string} text */
  #encode(text) {
    // A UTF-16 unit takes at most three bytes.
    const capacity = 3 * text.length + 1;
    const address = this.#wasm.wasm_malloc(capacity);
    const bytes = new Uint8Array(this.#wasm.memory.buffer, address, capacity);
    const length = encoder.encodeInto(text, bytes).written;
    bytes[length] = 0;
    return { address, length };
  }

  /** @param {number} address @param {number} length */
  #decode(address, length = this.#wasm.strlen(address)) {
    return decoder.decode(new Uint8Array(this.#wasm.memory.buffer, address, length));
  }

  /** @param {number} address @param {number} count */
  #words(address, count) {
    return new Uint32Array(this.#wasm.memory.buffer, address, count);
  }
}
