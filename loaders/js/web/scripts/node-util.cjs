// node:util, and the corrections to the libraries for node:path and node:url.

/** @typedef {(this: unknown, ...args: unknown[]) => unknown} Callable */

/** @type {{isProxy(value: unknown): boolean}} */
const native = require("native");

/** @type {Record<string, (value: unknown) => boolean>} */
const types = {
  isProxy: (value) => Object(value) === value && native.isProxy(value),
  isNativeError: (value) => value instanceof Error,
  isArrayBufferView: ArrayBuffer.isView,
  isTypedArray: (value) => ArrayBuffer.isView(value) && !(value instanceof DataView),
  isAnyArrayBuffer: (value) => value instanceof ArrayBuffer,
  isSharedArrayBuffer: () => false,
  isBoxedPrimitive: (value) => [Number, String, Boolean, BigInt, Symbol].some((type) => value instanceof type),
};
const classes = `Date RegExp Promise Map Set WeakMap WeakSet ArrayBuffer DataView Uint8Array Uint8ClampedArray Uint16Array Uint32Array
  Int8Array Int16Array Int32Array Float32Array Float64Array BigInt64Array BigUint64Array CryptoKey`;
for (const name of classes.split(/\s+/)) types[`is${name}`] = (value) => value instanceof Reflect.get(globalThis, name);
for (const name of ["Number", "String", "Boolean", "BigInt", "Symbol"]) {
  types[`is${name}Object`] = (value) => value instanceof Reflect.get(globalThis, name);
}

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

const util = {
  promisify,
  inspect: Object.assign(formatter("inspect"), { custom: Symbol.for("nodejs.util.inspect.custom") }),
  format: formatter("format"),
  formatWithOptions: formatter("formatWithOptions"),
  stripVTControlCharacters: formatter("stripVTControlCharacters"),
  ...require("./encoding.cjs"),
  isArray: Array.isArray,
  _extend: Object.assign,
  deprecate: (/** @type {Callable} */ original) => original, // as with --no-deprecation
  debuglog: () => Object.assign(() => undefined, { enabled: false }), // as without NODE_DEBUG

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
    format: (parts) => format({ ...parts, ext: parts.ext && !parts.ext.startsWith(".") ? `.${parts.ext}` : parts.ext }),
  });
}

function url() {
  const { Url, parse, resolve, resolveObject, format, fileURLToPath } = require("./node-url.gen.js");
  const { URL, URLSearchParams } = require("./url.cjs");
  /** @param {unknown} value @param {{auth?: boolean, fragment?: boolean, search?: boolean, unicode?: boolean}} options */
  function formatAny(value, { auth = true, fragment = true, search = true, unicode = false } = {}) {
    if (!(value instanceof URL)) return format(value);
    if (unicode) require("./node-unsupported.cjs").unsupported("the option unicode of url.format")();
    const copy = new URL(value.href);
    if (!auth) copy.username = copy.password = "";
    if (!fragment) copy.hash = "";
    if (!search) copy.search = "";
    return copy.href;
  }
  return { URL, URLSearchParams, Url, parse, resolve, resolveObject, format: formatAny, fileURLToPath };
}

module.exports = { util, types, path, url };
