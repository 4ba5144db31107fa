/* global console, performance */
// The less common console methods, and the formatting of values that have no JSON form.

/** @type {{consolePrototype: object}} */
const native = require("native");

const maxDepth = 4;
const maxItems = 20;

/**
 * @template T
 * @param {Iterable<T>} items
 * @param {(item: T) => string} format
 */
function list(items, format) {
  const parts = [];
  for (const item of items) {
    if (parts.length === maxItems) return `${parts.join(", ")}, ...`;
    parts.push(format(item));
  }
  return parts.join(", ");
}

/**
 * @param {unknown} value
 * @param {unknown[]} parents
 * @returns {string}
 */
function inspect(value, parents = []) {
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value === "function") return "[Function]";
  if (typeof value !== "object" || value === null) return String(value);
  if (parents.includes(value)) return "[Circular]";
  const tag = Object.prototype.toString.call(value).slice(8, -1);
  if (parents.length === maxDepth) return `[${tag}]`;
  if (Object.hasOwn(value, Symbol.toStringTag) && Object.hasOwn(value, "constructor")) return "{}"; // a class's prototype has no state
  const object = Object(value);
  /** @param {unknown} child */
  const nested = (child) => inspect(child, [...parents, value]);
  /** @param {Iterable<string>} keys */
  const members = (keys) => `{${list(keys, (key) => `${key}: ${nested(object[key])}`)}}`;
  switch (tag) {
    case "Error": case "DOMException": {
      const hidden = ["cause", "errors"].filter((key) => Object.hasOwn(value, key));
      const keys = new Set([...Object.keys(value), ...hidden]);
      return keys.size > 0 ? `${value} ${members(keys)}` : `${value}`;
    }
    case "RegExp": case "URL":
      return String(value);
    case "Request":
      return `Request ${members(["method", "url"])}`;
    case "Response":
      return `Response ${members(["status", "statusText", "url"])}`;
    case "Date":
      return object.toJSON() ?? "Invalid Date";
    case "Array":
      return `[${list(object, nested)}]`;
    case "Map": case "Headers": case "FormData": case "URLSearchParams":
      return `${tag} {${list(object, ([key, item]) => `${nested(key)} => ${nested(item)}`)}}`;
    case "Object":
      return members(Object.keys(value));
    default:
      return tag === "Set" || tag.endsWith("Array") ? `${tag} [${list(object, nested)}]` : `[${tag}]`;
  }
}

/** @type {Map<string, number>} */
const counts = new Map();
/** @type {Map<string, number>} */
const startTimes = new Map();

/** @param {unknown[]} values */
function timeLog(label = "default", ...values) {
  const start = startTimes.get(label);
  if (start === undefined) console.warn(`console.time was not called for "${label}"`);
  else console.log(`${label}: ${performance.now() - start}ms`, ...values);
}

/** @param {unknown[]} values */
function log(...values) { if (values.length > 0) console.log(...values); }

// The log consists of independent lines, so there is nothing to indent or clear.
const noop = () => undefined;

Object.setPrototypeOf(native.consolePrototype, {
  /** @type {(condition: unknown, ...values: unknown[]) => void} */
  assert(condition, ...values) { if (!condition) console.error(values.length > 0 ? "Assertion failed:" : "Assertion failed", ...values); },
  count(label = "default") {
    counts.set(label, (counts.get(label) ?? 0) + 1);
    console.log(`${label}: ${counts.get(label)}`);
  },
  countReset(label = "default") { counts.delete(label); },
  time(label = "default") { startTimes.set(label, performance.now()); },
  timeEnd(label = "default") {
    timeLog(label);
    startTimes.delete(label);
  },
  timeLog, dir: log, dirxml: log, table: log, group: log, groupCollapsed: log, groupEnd: noop, clear: noop,
  profile: noop, profileEnd: noop, timeStamp: noop, // as in Node.js without an inspector
  get Console() { return require("./node-unsupported.cjs").unsupported("console.Console"); },
});

module.exports = { inspect };
