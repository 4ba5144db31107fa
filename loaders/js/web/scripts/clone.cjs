/** @type {{isProxy(value: object): boolean}} */
const native = require("native");

const errorClasses = [EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError];

/**
 * @param {string} message
 * @param {string} name
 */
function exception(message, name = "DataCloneError") {
  const { DOMException } = require("./exception.cjs");
  return new DOMException(message, name);
}

/**
 * @param {object} target
 * @param {string} key
 * @param {unknown} value
 */
function define(target, key, value, enumerable = true) {
  Object.defineProperty(target, key, { value, enumerable, writable: true, configurable: true });
}

/**
 * Copies an object without its children.
 * @param {object} value
 * @param {string} tag
 * @param {<T>(value: T) => T} clone
 * @returns {object}
 */
function shell(value, tag, clone) {
  const source = Object(value);
  if (ArrayBuffer.isView(value)) {
    const View = Reflect.get(globalThis, tag);
    return new View(clone(value.buffer), value.byteOffset, source.length ?? value.byteLength);
  }
  switch (tag) {
    case "Object": return {};
    case "Array": return new Array(source.length);
    case "Map": return new Map();
    case "Set": return new Set();
    case "Date": return new Date(source.getTime());
    case "RegExp": return new RegExp(source.source, source.flags);
    case "ArrayBuffer":
      if (source.detached) throw exception("structuredClone: cannot clone a detached ArrayBuffer");
      return source.slice(0);
    case "Boolean": case "Number": case "String": case "BigInt": return Object(source.valueOf());
    case "Error": return new (errorClasses.find(({ name }) => name === source.name) ?? Error)(source.message);
    case "DOMException": return exception(source.message, source.name);
    case "Blob": return source.slice(0, source.size, source.type);
    case "File": return new (require("./blob.cjs").File)([source], source.name, source);
    case "CryptoKey": return source; // immutable
    default: throw exception(`structuredClone: cannot clone a value of type ${tag}`);
  }
}

/**
 * @param {unknown} root
 * @param {{transfer?: Iterable<unknown>}} [options]
 */
function structuredClone(root, options) {
  if (arguments.length === 0) throw new TypeError("structuredClone: a value is required");
  const transfer = Array.from(options?.transfer ?? [], (item) => {
    if (item instanceof ArrayBuffer && !item.detached) return item;
    throw exception("structuredClone: the transfer option supports only ArrayBuffers that are not detached");
  });
  if (new Set(transfer).size < transfer.length) throw exception("structuredClone: the transfer option lists a buffer twice");

  // The map is also the work list, so nesting does not use the call stack.
  const copies = new Map();
  /** @type {<T>(value: T) => T} */
  const clone = (value) => {
    if (typeof value === "function" || typeof value === "symbol") throw exception(`structuredClone: cannot clone a ${typeof value}`);
    if (typeof value !== "object" || value === null) return value;
    if (!copies.has(value)) {
      const tag = native.isProxy(value) ? "Proxy" : Object.prototype.toString.call(value).slice(8, -1);
      copies.set(value, { tag, copy: shell(value, tag, clone) });
    }
    return copies.get(value).copy;
  };

  const result = clone(root);
  for (const [source, { tag, copy }] of copies) {
    if (tag === "Object" || tag === "Array") {
      for (const key of Object.keys(source)) define(copy, key, clone(source[key]));
    } else if (tag === "Map") {
      for (const [key, value] of source) copy.set(clone(key), clone(value));
    } else if (tag === "Set") {
      for (const value of source) copy.add(clone(value));
    } else if (tag === "Error") {
      for (const key of ["stack", "cause"]) if (key in source) define(copy, key, clone(source[key]), false);
    }
  }
  for (const buffer of transfer) buffer.transfer(0);
  return result;
}

module.exports = { structuredClone };
