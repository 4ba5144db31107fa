/**
 * @type {{
 *   normalizeName(name: unknown): string,
 *   normalizeValue(value: unknown, name: string): string,
 *   pairs(init: unknown): [string, string][],
 * }}
 */
const native = require("native");

/** @type {(fields: Record<string, string[]>) => Headers} */
let immutable;
/** @type {(headers: Headers) => Headers} */
let copy;

class Headers {
  static {
    immutable = (fields) => {
      const headers = new Headers();
      headers.#fields = fields;
      headers.#immutable = true;
      return headers;
    };
    copy = (headers) => headers.#immutable ? immutable(headers.#fields) : new Headers(headers);
  }

  /** @type {Record<string, string[]>} */
  #fields = Object.create(null);
  #immutable = false;

  /** @param {unknown} [init] */
  constructor(init) {
    if (init !== undefined) for (const [name, value] of native.pairs(init)) this.#append(name, value);
  }

  /** @param {string} name */
  #writableKey(name) {
    if (this.#immutable) throw new TypeError("these headers are immutable; copy them with new Headers(headers)");
    return native.normalizeName(name);
  }

  /** @type {(name: string, value: string) => void} */
  #append(name, value) {
    const key = this.#writableKey(name);
    this.#fields[key] = [...this.#fields[key] ?? [], native.normalizeValue(value, key)];
  }

  /** @type {(name: string, value: string) => void} */
  append(name, value) { this.#append(name, value); }
  /** @type {(name: string, value: string) => void} */
  set(name, value) { this.#fields[this.#writableKey(name)] = [native.normalizeValue(value, name)]; }
  /** @param {string} name */
  delete(name) { Reflect.deleteProperty(this.#fields, this.#writableKey(name)); }
  /** @param {string} name */
  has(name) { return native.normalizeName(name) in this.#fields; }

  /** @param {string} name */
  get(name) {
    const key = native.normalizeName(name);
    return key in this.#fields ? this.#combined(key) : null;
  }

  /** @param {string} key */
  #combined(key) { return this.#fields[key].join(key === "cookie" ? "; " : ", "); }
  getSetCookie() { return this.#fields["set-cookie"]?.slice() ?? []; }

  #sorted() {
    return Object.keys(this.#fields).sort().flatMap((key) =>
      key === "set-cookie" ? this.#fields[key].map((value) => [key, value]) : [[key, this.#combined(key)]]);
  }

  /**
   * @param {(value: string, name: string, headers: Headers) => void} callback
   * @param {unknown} [thisArg]
   */
  forEach(callback, thisArg) { for (const [name, value] of this.#sorted()) callback.call(thisArg, value, name, this); }
  entries() { return this.#sorted().values(); }
  keys() { return this.#sorted().map((pair) => pair[0]).values(); }
  values() { return this.#sorted().map((pair) => pair[1]).values(); }
  [Symbol.iterator]() { return this.#sorted().values(); }
  get [Symbol.toStringTag]() { return "Headers"; }
}

/**
 * Returns the headers of a ctx.fetch response. Existing loaders rely on their
 * bound methods, and on entries() being an array with one pair per name.
 * @param {Record<string, string[]>} fields
 */
function forContext(fields) {
  const headers = immutable(fields);
  const entries = () => {
    const pairs = Object.keys(fields).sort().map((name) => [name, headers.get(name)]);
    const iterator = pairs.values();
    return Object.defineProperty(pairs, "next", { value: () => iterator.next() });
  };
  return Object.defineProperties(headers, {
    get: { value: (/** @type {unknown} */ name) => fields[`${name}`.toLowerCase()]?.join(", ") ?? null },
    has: { value: (/** @type {unknown} */ name) => `${name}`.toLowerCase() in fields },
    entries: { value: entries },
  });
}

module.exports = { Headers, immutable, copy, forContext };
