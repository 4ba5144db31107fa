/** @type {{isProxy(value: object): boolean}} */
const native = require("native");

// Naming a built-in class creates it, so this waits for an error.
const errorClasses = () => [EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError];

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
    case "Date": return new Date(source);
    case "RegExp": return new RegExp(source);
    case "ArrayBuffer":
      if (source.detached) throw exception("structuredClone: cannot clone a detached ArrayBuffer");
      return source.slice(0);
    case "Boolean": case "Number": case "String": case "BigInt": return Object(source.valueOf());
    case "Error": return new (errorClasses().find(({ name }) => name === source.name) ?? Error)(Object.hasOwn(source, "message") ? source.message : undefined);
    case "DOMException": return exception(source.message, source.name);
    case "Blob": return source.slice(0, source.size, source.type);
    case "File": return new (require("./blob.cjs").File)([source], source.name, source);
    case "CryptoKey": return source; // immutable
    default: throw exception(`structuredClone: cannot clone a value of type ${tag}`);
  }
}

/** @param {unknown} value */
const tagOf = (value) => Object.prototype.toString.call(value).slice(8, -1);

/**
 * An object's replacement. Only commit detaches the original, so a failed clone leaves it usable.
 * @typedef {{copy: object, commit(): void}} Transfer
 */

/**
 * Moves a stream by piping it through a new one that clones each chunk.
 * @param {ReadableStream | WritableStream} stream
 * @returns {Transfer | undefined}
 */
function transferStream(stream) {
  if (stream.locked) return undefined;
  const { TransformStream } = require("./streams.cjs");
  const { readable, writable } = new TransformStream({ transform: (chunk, output) => output.enqueue(structuredClone(chunk)) });
  const ignore = () => undefined; // the pipe passes errors on to the streams
  if ("pipeTo" in stream) return { copy: readable, commit: () => { stream.pipeTo(writable).catch(ignore); } };
  return { copy: writable, commit: () => { readable.pipeTo(stream).catch(ignore); } };
}

/**
 * @param {unknown} item
 * @returns {Transfer | undefined} undefined if the item cannot be transferred
 */
function prepareTransfer(item) {
  const source = Object(item);
  if (source !== item) throw new TypeError(`structuredClone: the transfer option must list objects, got ${typeof item}`);
  switch (tagOf(item)) {
    case "MessagePort":
      return require("./messages.cjs").transferPort(source);
    case "ArrayBuffer":
      return source.detached ? undefined : { copy: source.slice(0), commit: () => source.transfer(0) };
    case "ReadableStream": case "WritableStream":
      return transferStream(source);
    case "TransformStream": {
      const readable = transferStream(source.readable), writable = transferStream(source.writable);
      if (!readable || !writable) return undefined;
      const { TransformStream } = require("./streams.cjs");
      const copy = Object.defineProperties(new TransformStream(), { readable: { value: readable.copy }, writable: { value: writable.copy } });
      return { copy, commit: () => [readable, writable].forEach((side) => side.commit()) };
    }
    default:
      return undefined;
  }
}

/**
 * @param {unknown} root
 * @param {{transfer?: Iterable<unknown>}} [options]
 * @returns {unknown}
 */
function structuredClone(root, options = undefined) {
  if (arguments.length === 0) throw new TypeError("structuredClone: a value is required");
  return cloneAndTransfer(root, options?.transfer).data;
}

/**
 * Returns a copy of root, and the replacements of the transferred objects.
 * @param {unknown} root
 * @param {Iterable<unknown>} [transferList]
 * @param {object} [sender] the port that posts the message, which cannot be part of it
 */
function cloneAndTransfer(root, transferList, sender) {
  /** @type {Map<unknown, Transfer>} */
  const transfers = new Map();
  const listed = new Set();
  for (const item of transferList ?? []) {
    const sides = tagOf(item) === "TransformStream" ? [Object(item).readable, Object(item).writable] : [];
    for (const object of [item, ...sides]) {
      if (listed.has(object)) throw exception("structuredClone: the transfer option lists an object twice");
      listed.add(object);
    }
    const transfer = sender && item === sender ? undefined : prepareTransfer(item);
    if (!transfer) throw exception(`structuredClone: cannot transfer this ${tagOf(item)}; only buffers, ports and streams that are not detached or locked can be transferred`);
    transfers.set(item, transfer);
  }

  // The map is also the work list, so nesting does not use the call stack.
  const copies = new Map();
  /** @type {<T>(value: T) => T} */
  const clone = (value) => {
    if (typeof value === "function" || typeof value === "symbol") throw exception(`structuredClone: cannot clone a ${typeof value}`);
    if (typeof value !== "object" || value === null) return value;
    if (!copies.has(value)) {
      const tag = native.isProxy(value) ? "Proxy" : tagOf(value);
      copies.set(value, { tag, copy: transfers.get(value)?.copy ?? shell(value, tag, clone) });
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
  for (const transfer of transfers.values()) transfer.commit();
  return { data: result, moved: Array.from(transfers.values(), ({ copy }) => copy) };
}

module.exports = { structuredClone, cloneAndTransfer };
