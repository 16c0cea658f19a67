// A `Date` that reads the node's clock, in UTC whatever the machine's time zone is.

const { clock } = require("./loop.cjs");

const FIELDS = ["FullYear", "Month", "Date", "Day", "Hours", "Minutes", "Seconds", "Milliseconds"];
const ISO_DATE = /^([+-]\d\d)?\d{4}(-\d\d){0,2}$/;
const ZONE = /(?<![a-z])(Z|GMT|UTC?|[ECMP][SD]T|[WCE]ES?T)(?![a-z])|:\d\d(\.\d+)?\s*([AP]M\s*)?[+-]\d/i;

/** @type {Record<string, (date: Date) => string>} */
const FORMATS = {
  toDateString: (date) => date.toUTCString().replace(/^(\w+), (\d+) (\w+) (\S+).*/, "$1 $3 $2 $4"),
  toTimeString: (date) => `${date.toUTCString().slice(-12)}+0000 (Coordinated Universal Time)`,
  toString: (/** @type {Date} */ date) => `${date.toDateString()} ${date.toTimeString()}`,
  toLocaleDateString: (date) => `${date.getMonth() + 1}/${date.getDate()}/${date.getFullYear()}`,
  toLocaleTimeString: (date) =>
    `${date.getHours() % 12 || 12}${date.toUTCString().slice(-10, -4)} ${date.getHours() < 12 ? "AM" : "PM"}`,
  toLocaleString: (/** @type {Date} */ date) => `${date.toLocaleDateString()}, ${date.toLocaleTimeString()}`,
};

/** @param {any} prototype */
function useUtc(prototype) {
  for (const field of FIELDS) {
    prototype[`get${field}`] = prototype[`getUTC${field}`];
    if (field !== "Day") prototype[`set${field}`] = prototype[`setUTC${field}`];
  }
  for (const [name, format] of Object.entries(FORMATS)) {
    prototype[name] = function () {
      return isNaN(this) ? "Invalid Date" : format(this);
    };
  }
  prototype.getTimezoneOffset = () => 0;
  delete prototype.getYear;
  delete prototype.setYear;
}

/** @param {DateConstructor} NativeDate */
function virtualize(NativeDate) {
  const now = () => clock.originMs + Math.floor(clock.wall / 1e3);

  /** @param {unknown} value */
  function parse(value) {
    const text = String(value).replace(/\(.*/s, "").trim();
    return NativeDate.parse(ISO_DATE.test(text) || ZONE.test(text) ? text : text + (/\dT\d/.test(text) ? "Z" : " UTC"));
  }

  /** @param {any} value */
  function toTime(value) {
    const primitive = value?.valueOf() ?? value;
    return typeof primitive === "string" || Object(primitive) === primitive ? parse(primitive) : primitive;
  }

  /** @param {any[]} args */
  function Date(...args) {
    if (!new.target) return new NativeDate(now()).toString();
    const time = args.length === 0 ? now() : args.length === 1 ? toTime(args[0]) : Reflect.apply(NativeDate.UTC, null, args);
    return Reflect.construct(NativeDate, [time], new.target);
  }

  useUtc(NativeDate.prototype);
  NativeDate.prototype.constructor = Date;
  return Object.assign(Date, { prototype: NativeDate.prototype, now, parse, UTC: NativeDate.UTC });
}

module.exports = { virtualize };
