// The random functions of node:crypto and the global `crypto`. They are seeded, so nothing about them is secret.

const { nextTick } = require("./loop.cjs");
const { next32, random } = require("./random.cjs");
const { withUnsupported } = require("./unsupported.cjs");

/** @param {ArrayBufferView} array */
function getRandomValues(array) {
  const bytes = new Uint8Array(array.buffer, array.byteOffset, array.byteLength);
  for (let index = 0; index < bytes.length; index++) bytes[index] = next32();
  return array;
}

function randomUUID() {
  const hex = () => next32().toString(16).padStart(8, "0");
  const [second, third, variant] = [hex(), hex(), "89ab"[next32() & 3]];
  return `${hex()}-${second.slice(0, 4)}-4${second.slice(5)}-${variant}${third.slice(1, 4)}-${third.slice(4)}${hex()}`;
}

/** @param {unknown} value @param {Function} [callback] */
const deliver = (value, callback) => (callback ? nextTick(callback, null, value) : value);

/** @param {number} size @param {Function} [callback] */
const randomBytes = (size, callback) => deliver(getRandomValues(require("./buffer.cjs").Buffer.alloc(size)), callback);

/** @param {any[]} args An optional minimum, the exclusive maximum and an optional callback. */
function randomInt(...args) {
  const [min, max, callback] = typeof args[1] === "number" ? args : [0, ...args];
  if (!Number.isSafeInteger(min) || !Number.isSafeInteger(max) || min >= max)
    throw new RangeError("randomInt needs integers with min < max");
  return deliver(min + Math.floor(random() * (max - min)), callback);
}

const webcrypto = {
  getRandomValues,
  randomUUID,
  subtle: withUnsupported("crypto.subtle", "digest encrypt generateKey importKey sign", {}),
};
const crypto = { ...webcrypto, webcrypto, randomBytes, randomInt, randomFillSync: getRandomValues };

module.exports = withUnsupported(
  "crypto",
  "createCipheriv createHash createHmac createSign generateKeyPairSync hash sign verify",
  crypto,
);
