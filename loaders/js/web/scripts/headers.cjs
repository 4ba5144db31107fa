/**
 * @type {{
 *   key: symbol,
 *   fetchedPrototype: object,
 *   normalizeName(name: unknown): string,
 *   normalizeValue(value: unknown, name: string): string,
 *   pairs(init: unknown): [string, string][],
 * }}
 */
const native = require("native");

/**
 * @typedef {Record<string, string[]>} Fields by lower-case name, without a prototype
 * @typedef {{fields: Fields, immutable: boolean}} State
 */

/** @type {(headers: Headers) => State} */
const stateOf = (headers) => Reflect.get(headers, native.key);
/** @type {(fields: Fields, key: string) => string} */
const combined = (fields, key) => fields[key].join(key === "cookie" ? "; " : ", ");

/** @param {Headers} headers */
function writableFields(headers) {
  const state = stateOf(headers);
  if (state.immutable) throw new TypeError("these headers are immutable; copy them with new Headers(headers)");
  return state.fields;
}

/** @type {(fields: Fields, name: string, value: string) => void} */
function append(fields, name, value) {
  const key = native.normalizeName(name);
  fields[key] = [...fields[key] ?? [], native.normalizeValue(value, key)];
}

/** @param {Headers} headers */
function sorted(headers) {
  const { fields } = stateOf(headers);
  return Object.keys(fields).sort().flatMap((key) =>
    key === "set-cookie" ? fields[key].map((value) => [key, value]) : [[key, combined(fields, key)]]);
}

/** @param {Headers} headers */
const iterate = (headers) => sorted(headers).values();

class Headers {
  /** @param {unknown} [init] */
  constructor(init) {
    const fields = Object.create(null);
    if (init !== undefined) for (const [name, value] of native.pairs(init)) append(fields, name, value);
    Object.defineProperty(this, native.key, { value: { fields, immutable: false } });
  }

  /** @type {(name: string, value: string) => void} */
  append(name, value) { append(writableFields(this), name, value); }
  /** @type {(name: string, value: string) => void} */
  set(name, value) { writableFields(this)[native.normalizeName(name)] = [native.normalizeValue(value, name)]; }
  /** @param {string} name */
  delete(name) { Reflect.deleteProperty(writableFields(this), native.normalizeName(name)); }
  /** @param {string} name */
  has(name) { return native.normalizeName(name) in stateOf(this).fields; }

  /** @param {string} name */
  get(name) {
    const { fields } = stateOf(this), key = native.normalizeName(name);
    return key in fields ? combined(fields, key) : null;
  }

  getSetCookie() { return stateOf(this).fields["set-cookie"]?.slice() ?? []; }

  /**
   * @param {(value: string, name: string, headers: Headers) => void} callback
   * @param {unknown} [thisArg]
   */
  forEach(callback, thisArg) { for (const [name, value] of sorted(this)) callback.call(thisArg, value, name, this); }
  entries() { return iterate(this); }
  keys() { return sorted(this).map((pair) => pair[0]).values(); }
  values() { return sorted(this).map((pair) => pair[1]).values(); }
  [Symbol.iterator]() { return iterate(this); }
  get [Symbol.toStringTag]() { return "Headers"; }
}

Object.setPrototypeOf(native.fetchedPrototype, Headers.prototype);

/** @param {unknown} [init] */
function immutable(init) {
  const headers = new Headers(init);
  stateOf(headers).immutable = true;
  return headers;
}

/** @param {Headers} headers */
const copy = (headers) => stateOf(headers).immutable ? headers : new Headers(headers);

/**
 * Implements entries() for ctx.fetch. Existing loaders rely on an array with one
 * pair per name, and libraries on an iterator, so the result is both.
 * @param {Headers} headers
 */
function entriesArray(headers) {
  const pairs = Object.keys(stateOf(headers).fields).sort().map((name) => [name, headers.get(name)]);
  const iterator = pairs.values();
  return Object.defineProperty(pairs, "next", { value: () => iterator.next() });
}

module.exports = { Headers, immutable, copy, iterate, entriesArray };
