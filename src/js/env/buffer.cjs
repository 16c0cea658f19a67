// The common parts of Buffer, StringDecoder, TextEncoder and TextDecoder.

const { unsupported } = require("./unsupported.cjs");

const MAX_ARGUMENTS = 4_096;
/** One character of UTF-8, or as much of one as there is, in a string of bytes. */
const SEQUENCE = /[\xc2-\xdf][\x80-\xbf]?|[\xe0-\xef][\x80-\xbf]{0,2}|[\xf0-\xf4][\x80-\xbf]{0,3}|[\x80-\xff]/g;
const UNFINISHED_SEQUENCE = /([\xc2-\xdf]|[\xe0-\xef][\x80-\xbf]?|[\xf0-\xf4][\x80-\xbf]{0,2})?$/;

/** With the conversions for hex and Base64, which TypeScript's library lacks. @type {any} */
const Bytes = Uint8Array;

/** @param {string} text @returns {Uint8Array} */
const fromLatin1 = (text) => Bytes.fromBase64(btoa(text));

/** @param {Uint8Array} bytes */
function toLatin1(bytes) {
  let text = "";
  for (let start = 0; start < bytes.length; start += MAX_ARGUMENTS) {
    text += Reflect.apply(String.fromCharCode, null, bytes.subarray(start, start + MAX_ARGUMENTS));
  }
  return text;
}

/** @param {string} sequence */
function decodeSequence(sequence) {
  try {
    return decodeURIComponent(escape(sequence));
  } catch {
    return "\ufffd";
  }
}

/** @param {string} text */
const fromBase64 = (text) => Bytes.fromBase64(text.replaceAll("-", "+").replaceAll("_", "/"));

/** @type {Record<string, { encode: (text: any) => Uint8Array, decode: (bytes: any) => string }>} */
const ENCODINGS = {
  utf8: {
    encode: (text) => fromLatin1(unescape(encodeURIComponent(text.toWellFormed()))),
    decode: (bytes) => toLatin1(bytes).replace(SEQUENCE, decodeSequence),
  },
  latin1: { encode: fromLatin1, decode: toLatin1 },
  hex: { encode: Bytes.fromHex, decode: (bytes) => bytes.toHex() },
  base64: { encode: fromBase64, decode: (bytes) => bytes.toBase64() },
  base64url: { encode: fromBase64, decode: (bytes) => bytes.toBase64({ alphabet: "base64url", omitPadding: true }) },
};
Object.assign(ENCODINGS, { "utf-8": ENCODINGS.utf8, ascii: ENCODINGS.latin1, binary: ENCODINGS.latin1 });

function encoding(name = "utf8") {
  const found = ENCODINGS[name.toLowerCase()];
  if (!found) throw unsupported(`the encoding ${name}`);
  return found;
}

class Buffer extends Uint8Array {
  /** @param {any} value @param {any} [encodingOrOffset] @param {any} [length] */
  static from(value, encodingOrOffset, length) {
    if (value instanceof ArrayBuffer) return new Buffer(value, encodingOrOffset, length);
    return new Buffer(typeof value === "string" ? encoding(encodingOrOffset).encode(value) : (value.data ?? value));
  }

  /** @type {(size?: number, value?: any, name?: string) => Buffer} */
  static alloc = (size = 0, value = 0, name = undefined) => new Buffer(size).fill(value, 0, size, name);
  static allocUnsafe = Buffer.alloc;
  /** @param {unknown} value */
  static isBuffer = (value) => value instanceof Buffer;
  /** @param {unknown} value @param {string} [name] */
  static byteLength = (value, name) => Buffer.from(value, name).length;

  /** @param {Uint8Array[]} parts */
  static concat(parts, length = parts.reduce((sum, part) => sum + part.length, 0)) {
    const whole = new Buffer(length);
    let offset = 0;
    for (const part of parts) {
      if (offset < length) whole.set(part.subarray(0, length - offset), offset);
      offset += part.length;
    }
    return whole;
  }

  /** The encoding may also take the place of the start or the end. @param {any} value @param {any[]} rest @returns {this} */
  fill(value, ...rest) {
    const name = rest.find((argument) => typeof argument === "string");
    const [start = 0, end = this.length] = rest.filter((argument) => typeof argument === "number");
    if (typeof value === "number") return super.fill(value, start, end);
    const pattern = Buffer.from(value, name);
    for (let index = start; index < end; index++) this[index] = pattern[(index - start) % pattern.length];
    return this;
  }

  toString(name = "utf8", start = 0, end = this.length) {
    return encoding(name).decode(this.subarray(start, end));
  }

  toJSON() {
    return { type: "Buffer", data: [...this] };
  }

  slice(start = 0, end = this.length) {
    return this.subarray(start, end);
  }

  /** @param {number | string | Uint8Array} value @returns {number} */
  indexOf(value, start = 0) {
    return typeof value === "number" ? super.indexOf(value, start) : toLatin1(this).indexOf(toLatin1(Buffer.from(value)), start);
  }

  /** @param {number | string | Uint8Array} value @returns {number} */
  lastIndexOf(value, start = this.length) {
    if (typeof value === "number") return super.lastIndexOf(value, start);
    return toLatin1(this).lastIndexOf(toLatin1(Buffer.from(value)), start < 0 ? this.length + start : start);
  }

  /** @param {number | string | Uint8Array} value */
  includes(value, start = 0) {
    return this.indexOf(value, start) >= 0;
  }

  /** @param {Uint8Array} other */
  equals(other) {
    return toLatin1(this) === toLatin1(other);
  }
}

/** Adds a pair of methods such as `readUInt32BE` and `writeUInt32BE`. @param {any} prototype @param {string} type @param {string} order */
function addAccessors(prototype, type, order) {
  /** @param {Buffer} bytes @returns {any} */
  const view = (bytes) => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const viewType = type.replace("UI", "Ui");
  const bits = BigInt(type.replace(/\D+/, ""));
  const min = type.includes("UInt") ? 0n : -(1n << (bits - 1n));
  prototype[`read${type}${order}`] = function (offset = 0) {
    return view(this)[`get${viewType}`](offset, order === "LE");
  };
  prototype[`write${type}${order}`] = function (value = 0, offset = 0) {
    if (value < min || value >= min + (1n << bits)) {
      throw Object.assign(new RangeError(`The value of "value" is out of range. Received ${value}`), { code: "ERR_OUT_OF_RANGE" });
    }
    view(this)[`set${viewType}`](offset, value, order === "LE");
    return offset + Number(bits) / 8;
  };
}

for (const type of ["Int8", "UInt8", "Int16", "UInt16", "Int32", "UInt32", "BigInt64", "BigUInt64"]) {
  for (const order of type.endsWith("8") ? [""] : ["BE", "LE"]) addAccessors(Buffer.prototype, type, order);
}

class TextEncoder {
  encode(text = "") {
    return ENCODINGS.utf8.encode(String(text));
  }
}

class TextDecoder {
  #unfinished = "";

  constructor(name = "utf-8") {
    if (encoding(name) !== ENCODINGS.utf8) throw unsupported(`TextDecoder for ${name}`);
  }

  decode(input = new Uint8Array(), { stream = false } = {}) {
    const bytes = this.#unfinished + toLatin1(new Uint8Array(input));
    const end = stream ? bytes.search(UNFINISHED_SEQUENCE) : bytes.length;
    this.#unfinished = bytes.slice(end);
    return bytes.slice(0, end).replace(SEQUENCE, decodeSequence);
  }
}

class StringDecoder {
  #decoder;

  constructor(name = "utf8") {
    this.#decoder = new TextDecoder(name);
  }

  /** @param {string | Uint8Array} chunk */
  write(chunk) {
    return typeof chunk === "string" ? chunk : this.#decoder.decode(Buffer.from(chunk), { stream: true });
  }

  end(chunk = "") {
    return this.write(chunk) + this.#decoder.decode();
  }
}

module.exports = { Buffer, StringDecoder, TextEncoder, TextDecoder };
