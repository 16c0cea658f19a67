// Charges for the built-in functions that can run for long without a step, so that both engines stop them at the same call.
// The engines have backstops for the rest.

const { charge } = require("./host.cjs");

const { apply } = Reflect;

/** @param {any} prototype @param {string} names @param {number} itemsPerPoll */
function chargeByLength(prototype, names, itemsPerPoll) {
  for (const name of names.split(" ")) {
    const original = prototype[name];
    prototype[name] = function () {
      if (this.length > itemsPerPoll) charge(this.length / itemsPerPoll);
      return apply(original, this, arguments);
    };
  }
}

/** A search may compare the whole pattern at every position. @param {any} prototype @param {string} names @param {number} charsPerPoll */
function chargeSearches(prototype, names, charsPerPoll) {
  for (const name of names.split(" ")) {
    const original = prototype[name];
    prototype[name] = function (/** @type {any} */ pattern) {
      if (this.length * pattern?.length > charsPerPoll) charge((this.length * pattern.length) / charsPerPoll);
      return apply(original, this, arguments);
    };
  }
}

chargeByLength(Array.prototype, "join toLocaleString sort toSorted flat flatMap fill", 20_000);
chargeByLength(Array.prototype, "includes indexOf lastIndexOf reverse concat copyWithin", 100_000);
// These are fast, except on a sparse array of a length that would not fit in memory.
chargeByLength(Array.prototype, "shift unshift slice splice", 1_000_000);
chargeSearches(String.prototype, "includes indexOf lastIndexOf split replace replaceAll", 1_000_000);
