// node:util, and the corrections to the libraries for node:path and node:url.

/** @typedef {(this: unknown, ...args: unknown[]) => unknown} Callable */

/**
 * @type {{
 *   isWebClass(name: string): boolean,
 *   classOf(object: unknown): string,
 *   proxyDetails(value: unknown): [target: object, handler: object] | undefined,
 *   promiseDetails(value: unknown): [state: number, result: unknown] | undefined,
 * }}
 */
const native = require("native");
const { checkType } = require("./node-arguments.cjs");
const { unsupported } = require("./node-unsupported.cjs");

/**
 * Tests for a class by using one of its methods or getters. instanceof would accept a borrowed prototype.
 * @param {string} name @param {string} member
 */
const hasBrand = (name, member) => (/** @type {unknown} */ value) => {
  if (typeof value !== "object") return false;
  try {
    const found = Reflect.get(Reflect.get(globalThis, name).prototype, member, value);
    if (typeof found === "function") found.call(value);
    return true;
  } catch {
    return false;
  }
};

/** @param {string} name */
const hasClass = (name) => (/** @type {unknown} */ value) =>
  Object(value) === value && !types.isProxy(value) && native.classOf(value) === name;

/** @param {unknown} value */
const typedArrayName = (value) => ArrayBuffer.isView(value) && Reflect.get(Uint8Array.prototype, Symbol.toStringTag, value);

const boxes = ["Number", "String", "Boolean", "BigInt", "Symbol"];

/** @type {Record<string, (value: unknown) => boolean>} */
const types = {
  isProxy: (value) => Boolean(native.proxyDetails(value)),
  isPromise: (value) => Boolean(native.promiseDetails(value)),
  isNativeError: hasClass("Error"),
  isDate: hasClass("Date"),
  isRegExp: hasClass("RegExp"),
  isArrayBufferView: ArrayBuffer.isView,
  isTypedArray: (value) => Boolean(typedArrayName(value)),
  isDataView: hasBrand("DataView", "buffer"),
  isArrayBuffer: hasBrand("ArrayBuffer", "byteLength"),
  isAnyArrayBuffer: (value) => types.isArrayBuffer(value),
  isSharedArrayBuffer: () => false,
  isCryptoKey: hasBrand("CryptoKey", "type"),
  isBoxedPrimitive: (value) => boxes.some((name) => types[`is${name}Object`](value)),
};
for (const name of boxes) types[`is${name}Object`] = hasBrand(name, "valueOf");
for (const name of ["Map", "Set", "WeakMap", "WeakSet"]) types[`is${name}`] = hasBrand(name, "has");
for (const name of "Uint8 Uint8Clamped Uint16 Uint32 Int8 Int16 Int32 Float32 Float64 BigInt64 BigUint64".split(" ")) {
  types[`is${name}Array`] = (value) => typedArrayName(value) === `${name}Array`;
}

/** What the library behind util.inspect would ask of V8. */
const internals = {
  ...native,
  types,
  previewEntries: unsupported("util.inspect of a weak collection's entries"),

  /** The library cannot see the state of iterators and web classes. @param {object} value */
  refuseOpaque(value) {
    if (value instanceof Error) return;
    for (let prototype = Reflect.getPrototypeOf(value); prototype; prototype = Reflect.getPrototypeOf(prototype)) {
      if (!Object.hasOwn(prototype, Symbol.toStringTag)) continue;
      const name = [Object(value)[Symbol.toStringTag], prototype.constructor?.name].map(String)
        .find((name) => native.isWebClass(name) || /Iterator|Generator$|^KeyObject$/.test(name));
      if (name) unsupported(`util.inspect of ${name}`)();
    }
  },
};

const customPromisify = Symbol.for("nodejs.util.promisify.custom");

/** @param {Callable} original */
function promisify(original) {
  if (typeof original !== "function") throw new TypeError("util.promisify: expected a function");
  if (original === setTimeout) return require("./node-timers.cjs").promises.setTimeout;
  if (original === require("./node-timers.cjs").setImmediate) return require("./node-timers.cjs").promises.setImmediate;
  /** @type {Callable} */
  const promisified = function (...args) {
    return new Promise((resolve, reject) => {
      original.call(this, ...args, (/** @type {unknown} */ error, /** @type {unknown} */ value) => error ? reject(error) : resolve(value));
    });
  };
  return Reflect.get(original, customPromisify) ?? Object.defineProperties(promisified, Object.getOwnPropertyDescriptors(original));
}
promisify.custom = customPromisify;

/** @param {"inspect" | "format" | "formatWithOptions" | "stripVTControlCharacters"} name @returns {Callable} */
const formatter = (name) => (...args) => require("./node-inspect.gen.js")[name](...args); // the library is large

/** @type {Record<string, (value: unknown) => boolean>} Node.js 23 has removed these */
const legacyTests = {
  isBoolean: (value) => typeof value === "boolean",
  isBuffer: (value) => require("./node-buffer.cjs").Buffer.isBuffer(value),
  isDate: (value) => value instanceof Date,
  isError: (value) => value instanceof Error,
  isFunction: (value) => typeof value === "function",
  isNull: (value) => value === null,
  isNullOrUndefined: (value) => value == null,
  isNumber: (value) => typeof value === "number",
  isObject: (value) => value !== null && typeof value === "object",
  isPrimitive: (value) => Object(value) !== value,
  isRegExp: (value) => value instanceof RegExp,
  isString: (value) => typeof value === "string",
  isSymbol: (value) => typeof value === "symbol",
  isUndefined: (value) => value === undefined,
};

const util = {
  ...legacyTests,
  promisify,
  inspect: Object.assign(formatter("inspect"), { custom: Symbol.for("nodejs.util.inspect.custom") }),
  format: formatter("format"),
  formatWithOptions: formatter("formatWithOptions"),
  stripVTControlCharacters: formatter("stripVTControlCharacters"),
  ...require("./encoding.cjs"),
  isArray: Array.isArray,
  _extend: Object.assign,
  debuglog: function () { return Object.assign(() => undefined, { enabled: false }); }, // as without NODE_DEBUG

  /** It does not warn, as with --no-deprecation. @param {Callable} original */
  deprecate: function (original) {
    checkType(original, "fn", "function");
    return original;
  },

  /** @param {{prototype: object}} child @param {{prototype: object}} parent */
  inherits(child, parent) {
    Object.defineProperty(child, "super_", { value: parent, writable: true, configurable: true });
    Object.setPrototypeOf(child.prototype, parent.prototype);
  },
};

function path() {
  const library = require("./node-path.gen.js");
  const { format } = library;
  Reflect.deleteProperty(library, "win32"); // it is null
  return Object.assign(library, {
    /** @param {{ext?: string}} parts */
    format(parts) {
      checkType(parts, "pathObject", "object");
      return format({ ...parts, ext: parts.ext && !parts.ext.startsWith(".") ? `.${parts.ext}` : parts.ext });
    },
  });
}

function url() {
  const { Url, parse, resolve, resolveObject, format, fileURLToPath } = require("./node-url.gen.js");
  const { URL } = require("./url.cjs"), { URLSearchParams } = require("./searchparams.cjs");
  /** @param {unknown} value @param {{auth?: boolean, fragment?: boolean, search?: boolean, unicode?: boolean}} options */
  function formatAny(value, options) {
    if (!(value instanceof URL)) return format(value);
    if (options) checkType(options, "options", "object");
    const { auth = true, fragment = true, search = true, unicode = false } = options || {};
    if (unicode) unsupported("the option unicode of url.format")();
    const copy = new URL(value.href);
    if (!auth) copy.username = copy.password = "";
    if (!fragment) copy.hash = "";
    if (!search) copy.search = "";
    return copy.href;
  }
  return { URL, URLSearchParams, Url, parse, resolve, resolveObject, format: formatAny, fileURLToPath };
}

module.exports = { util, types, internals, path, url };
