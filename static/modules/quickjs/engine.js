// The heaps of users' programs, for src/ui/quickjs.rs. Each has its own wasm instance, so a trap ends only that program.

import { Halt, Instance } from "./instance.js";

/** Chromium has address space for about 120 instances per process. Beyond this many, the least recently used is swapped out. */
const MAX_INSTANCES = 64;
/** Ordinary code runs out of polls long before it runs out of fuel, which only the page counts. */
const FUEL_PER_POLL = 400_000;
const MIN_FUEL = 40_000_000;

/**
 * @typedef {object} Heap
 * @property {number} memoryBytes
 * @property {string} [sources] until its first turn
 * @property {import("./instance.js").Snapshot} [snapshot] while it has no instance
 */

class Engine {
  /** The polls that the last turn took. */
  polls = 0;
  /** The keyword of the limit that cut the last turn short, or empty. */
  cause = "";
  #platform;
  /** A heap in which only the environment has started. */
  #pristine;
  /** @type {Map<number, Heap>} */
  #heaps = new Map();
  /** In the order of their last use. @type {Map<Heap, Instance>} */
  #instances = new Map();
  #maxInstances = MAX_INSTANCES;
  #lastId = 0;

  /** @param {import("./instance.js").Platform} platform */
  constructor(platform) {
    this.#platform = platform;
    this.#pristine = new Instance(platform).snapshot();
  }

  /** @param {string} sources @param {number} memoryBytes */
  create(sources, memoryBytes) {
    this.#heaps.set(++this.#lastId, { memoryBytes, sources, snapshot: this.#pristine });
    return this.#lastId;
  }

  /** @param {number} id */
  free(id) {
    this.#instances.delete(/** @type {Heap} */ (this.#heaps.get(id)));
    this.#heaps.delete(id);
  }

  /**
   * Returns the result of a turn, or the program's location if it sets `cause`. It never throws.
   * @param {number} id @param {string} input @param {number} maxPolls
   */
  turn(id, input, maxPolls) {
    const heap = /** @type {Heap} */ (this.#heaps.get(id));
    let instance;
    this.cause = "";
    try {
      instance = this.#activate(heap);
      instance.allow(maxPolls, Math.max(MIN_FUEL, maxPolls * FUEL_PER_POLL), heap.memoryBytes);
      const result = instance.turn(input);
      this.polls = instance.polls;
      return result;
    } catch (error) {
      if (error instanceof Halt && error.result) return error.result;
      this.cause = instance?.causeOf(error) ?? "unavailable";
      return instance?.locateStop() ?? "";
    }
  }

  /** @param {Heap} heap */
  #activate(heap) {
    const instance = this.#instances.get(heap) ?? this.#instantiate(heap);
    this.#instances.delete(heap);
    this.#instances.set(heap, instance);
    if (heap.sources) instance.setSources(heap.sources);
    heap.sources = heap.snapshot = undefined;
    return instance;
  }

  /** @param {Heap} heap @returns {Instance} */
  #instantiate(heap) {
    this.#makeRoom();
    try {
      return new Instance(this.#platform, heap.snapshot);
    } catch (error) {
      // Other frames of the process may hold the address space.
      if (this.#instances.size === 0) throw error;
      this.#maxInstances = Math.ceil(this.#instances.size / 2);
      return this.#instantiate(heap);
    }
  }

  #makeRoom() {
    for (const [heap, instance] of this.#instances) {
      if (this.#instances.size < this.#maxInstances) return;
      heap.snapshot = instance.snapshot();
      this.#instances.delete(heap);
    }
  }
}

/**
 * @param {string} wasm gzipped, in Base64
 * @param {Record<string, string>} environment
 * @param {import("./instance.js").Platform["math"]} math
 */
export async function loadEngine(wasm, environment, math) {
  const compressed = new Blob([Uint8Array.from(atob(wasm), (character) => character.charCodeAt(0))]);
  const bytes = await new Response(compressed.stream().pipeThrough(new DecompressionStream("gzip"))).arrayBuffer();
  return new Engine({ module: await WebAssembly.compile(bytes), environment, math });
}
