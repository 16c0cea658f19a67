// node:events.

const { checkCallback } = require("./loop.cjs");

/** @typedef {string | symbol} Name */
/** @typedef {((...args: any[]) => unknown) & { listener?: Listener }} Listener */

const LISTENERS = Symbol("listeners");

/** Returns the listeners by event. A list is replaced, never changed. @param {any} emitter @returns {Record<Name, Listener[]>} */
const table = (emitter) => (emitter[LISTENERS] ??= Object.create(null));

/** @param {EventEmitter} emitter @param {Name} name @param {Listener} listener */
function onlyOnce(emitter, name, listener) {
  checkCallback(listener);
  let hasRun = false;
  /** @type {Listener} An earlier listener may emit the same event again. */
  const wrapper = (...args) => {
    if (hasRun) return;
    hasRun = true;
    return listener.apply(emitter.off(name, wrapper), args);
  };
  return Object.assign(wrapper, { listener });
}

class EventEmitter {
  /** @param {Name} name @param {Listener} listener */
  on(name, listener) {
    checkCallback(listener);
    this.emit("newListener", name, listener);
    table(this)[name] = [...(table(this)[name] ?? []), listener];
    return this;
  }

  /** @param {Name} name @param {Listener} listener */
  prependListener(name, listener) {
    checkCallback(listener);
    this.emit("newListener", name, listener);
    table(this)[name] = [listener, ...(table(this)[name] ?? [])];
    return this;
  }

  /** @param {Name} name @param {Listener} listener */
  once(name, listener) {
    return this.on(name, onlyOnce(this, name, listener));
  }

  /** @param {Name} name @param {Listener} listener */
  prependOnceListener(name, listener) {
    return this.prependListener(name, onlyOnce(this, name, listener));
  }

  /** @param {Name} name @param {Listener} listener */
  off(name, listener) {
    const listeners = table(this)[name] ?? [];
    const index = listeners.findLastIndex((other) => other === listener || other.listener === listener);
    if (index >= 0 && listeners.length === 1) delete table(this)[name];
    else if (index >= 0) table(this)[name] = listeners.toSpliced(index, 1);
    return this;
  }

  /** @param {Name} [name] */
  removeAllListeners(name) {
    for (const key of name === undefined ? this.eventNames() : [name]) delete table(this)[key];
    return this;
  }

  /** @param {Name} name @param {unknown[]} args */
  emit(name, ...args) {
    const listeners = table(this)[name];
    if (!listeners && name === "error") throw args[0];
    if (!listeners) return false;
    for (let index = 0; index < listeners.length; index++) listeners[index].apply(this, args);
    return true;
  }

  /** @param {Name} name */
  listeners(name) {
    return (table(this)[name] ?? []).map((listener) => listener.listener ?? listener);
  }

  /** @param {Name} name */
  listenerCount(name) {
    return table(this)[name]?.length ?? 0;
  }

  eventNames() {
    return Reflect.ownKeys(table(this));
  }

  setMaxListeners() {
    return this;
  }

  getMaxListeners() {
    return Infinity;
  }

  /** @param {EventEmitter} emitter @param {Name} name */
  static once = (emitter, name) =>
    new Promise((resolve, reject) => {
      emitter.once(name, (...args) => {
        emitter.off("error", reject);
        resolve(args);
      });
      emitter.once("error", reject);
    });

  /** Iterates over the arguments of each event from now on. @param {EventEmitter} emitter @param {Name} name */
  static on = (emitter, name) => iterate(emitter, name, (args) => args);
}

/** Iterates over events until the emitter closes. @param {EventEmitter} emitter @param {Name} name @param {(args: unknown[]) => unknown} select */
function iterate(emitter, name, select = (args) => args[0]) {
  const end = { value: undefined, done: true };
  /** @type {object[]} */
  const results = [];
  /** @type {((result: object) => void)[]} */
  const readers = [];
  let isClosed = false;
  /** @type {Listener} */
  const listener = (...args) => {
    const [reader, result] = [readers.shift(), { value: select(args), done: false }];
    if (reader) reader(result);
    else results.push(result);
  };
  const close = async () => {
    isClosed = true;
    emitter.off(name, listener).off("close", close);
    for (const reader of readers.splice(0)) reader(end);
    return end;
  };
  emitter.on(name, listener).on("close", close);
  return {
    next: () =>
      new Promise((resolve) => (results.length > 0 || isClosed ? resolve(results.shift() ?? end) : readers.push(resolve))),
    return: close,
    [Symbol.asyncIterator]() {
      return this;
    },
  };
}

Object.assign(EventEmitter.prototype, { addListener: EventEmitter.prototype.on, removeListener: EventEmitter.prototype.off });
// Code from before classes inherits with `EventEmitter.call(this)`.
const events = new Proxy(EventEmitter, { apply() {} });
Object.assign(EventEmitter, { EventEmitter: events, setMaxListeners() {} });

module.exports = { EventEmitter, events, iterate };
