// Adds limits on time and memory to a wasm module, so that even a loop inside a built-in function of QuickJS ends.
//
// The result exports two more globals, which the host sets before a call. It traps after making one of them negative:
//   - `fuel` drops by 1 for each iteration of a loop, and for every 16 bytes that are copied or filled;
//   - `sparePages` drops as the memory grows.

import { concat, HEADER_BYTES, leb, Reader, sized } from "./wasm-binary.mjs";

const SECTION = { global: 6, export: 7, code: 10 };
const OP = {
  unreachable: 0x00,
  loop: 0x03,
  if: 0x04,
  end: 0x0b,
  brTable: 0x0e,
  globalGet: 0x23,
  globalSet: 0x24,
  memoryGrow: 0x40,
};
const I32 = { type: 0x7f, const: 0x41, lessThan: 0x48, subtract: 0x6b, shiftRight: 0x76 };
const [F32_CONST, F64_CONST, EXTENDED] = [0x43, 0x44, 0xfc];
const [LAST_TRUNCATION, MEMORY_COPY, MEMORY_FILL] = [7, 10, 11];
const [NO_RESULT, MUTABLE, GLOBAL_EXPORT] = [0x40, 1, 3];
const LOG2_BYTES_PER_FUEL = 4;

/** Ranges of opcodes, with the number of integers that follow each. Any other opcode fails the build. */
const IMMEDIATES = [
  [0x00, 0x01, 0], // unreachable, nop
  [0x02, 0x04, 1], // block, loop, if
  [0x05, 0x05, 0], // else
  [0x0b, 0x0b, 0], // end
  [0x0c, 0x0d, 1], // br, br_if
  [0x0f, 0x0f, 0], // return
  [0x10, 0x10, 1], // call
  [0x11, 0x11, 2], // call_indirect
  [0x1a, 0x1b, 0], // drop, select
  [0x20, 0x24, 1], // locals and globals
  [0x28, 0x3e, 2], // loads and stores
  [0x3f, 0x42, 1], // memory.size, memory.grow, integer constants
  [0x45, 0xc4, 0], // arithmetic
];

/** @param {number} global */
const get = (global) => [OP.globalGet, ...leb(global)];
/** @param {number} global */
const set = (global) => [OP.globalSet, ...leb(global)];

/** Returns code that subtracts from a global, and traps if that makes it negative. @param {number} global @param {number[]} amount */
const spend = (global, amount) =>
  [
    get(global),
    amount,
    I32.subtract,
    set(global),
    get(global),
    I32.const,
    0,
    I32.lessThan,
    OP.if,
    NO_RESULT,
    OP.unreachable,
    OP.end,
  ].flat();

/** Steps over an instruction, and returns whether it copies or fills memory. @param {Reader} reader */
function skipInstruction(reader) {
  const opcode = reader.byte();
  const range = IMMEDIATES.find(([first, last]) => first <= opcode && opcode <= last);
  const extended = opcode === EXTENDED ? reader.integer() : Infinity;
  if (range) reader.skipIntegers(range[2]);
  else if (opcode === OP.brTable) reader.skipIntegers(reader.integer() + 1);
  else if (opcode === F32_CONST) reader.take(4);
  else if (opcode === F64_CONST) reader.take(8);
  else if (extended === MEMORY_COPY) reader.skipIntegers(2);
  else if (extended === MEMORY_FILL) reader.skipIntegers(1);
  else if (extended > LAST_TRUNCATION) throw new Error(`unknown wasm opcode 0x${opcode.toString(16)}`);
  return extended === MEMORY_COPY || extended === MEMORY_FILL;
}

/** @param {Uint8Array} body @param {number[]} globals */
function limitFunction(body, [fuel, sparePages, operand]) {
  const reader = new Reader(body);
  // Each group of locals has a count and a type.
  reader.skipIntegers(2 * reader.integer());
  const code = [...body.subarray(0, reader.offset)];
  while (!reader.isDone) {
    const start = reader.offset;
    const isBulk = skipInstruction(reader);
    if (isBulk)
      code.push(
        ...set(operand),
        ...spend(fuel, [...get(operand), I32.const, LOG2_BYTES_PER_FUEL, I32.shiftRight]),
        ...get(operand),
      );
    if (body[start] === OP.memoryGrow) code.push(...set(operand), ...spend(sparePages, get(operand)), ...get(operand));
    for (let index = start; index < reader.offset; index++) code.push(body[index]);
    if (body[start] === OP.loop) code.push(...spend(fuel, [I32.const, 1]));
  }
  return sized(Buffer.from(code));
}

/** @param {Uint8Array} wasm A module that defines and exports something, and imports no global. */
export function addLimits(wasm) {
  const reader = new Reader(wasm);
  const output = [reader.take(HEADER_BYTES)];
  /** @type {number[]} */
  let globals = [];
  while (!reader.isDone) {
    const id = reader.byte();
    const section = new Reader(reader.take(reader.integer()));
    const count = section.integer();
    /** @param {number[][]} entries */
    const append = (entries) => concat([leb(count + entries.length), section.take(), ...entries]);
    let content = section.bytes;
    if (id === SECTION.global) {
      globals = [count, count + 1, count + 2];
      content = append(globals.map(() => [I32.type, MUTABLE, I32.const, 0, OP.end]));
    } else if (id === SECTION.export) {
      content = append(
        ["fuel", "sparePages"].map((name, index) => [...sized(Buffer.from(name)), GLOBAL_EXPORT, ...leb(globals[index])]),
      );
    } else if (id === SECTION.code) {
      content = concat([
        leb(count),
        ...Array.from({ length: count }, () => limitFunction(section.take(section.integer()), globals)),
      ]);
    }
    output.push(concat([[id], sized(content)]));
  }
  return concat(output);
}
