const { concat, decode, encode, isBufferSource, toStream, view, wellFormed } = require("./bytes.cjs");

/** @type {(blob: Blob) => Uint8Array<ArrayBuffer>} */
let contents;

class Blob {
  static { contents = (blob) => blob.#bytes; }

  /** @type {Uint8Array<ArrayBuffer>} */
  #bytes;
  #type;

  /**
   * @param {Iterable<unknown>} parts
   * @param {BlobPropertyBag} [options]
   */
  constructor(parts = [], options) {
    if (typeof parts !== "object" || !parts?.[Symbol.iterator]) throw new TypeError("Blob: the parts must be an array or another iterable object");
    const { type = "", endings = "transparent" } = options ?? {};
    if (endings !== "transparent" && endings !== "native") throw new TypeError(`Blob: endings must be "transparent" or "native", got "${endings}"`);
    this.#bytes = concat(Array.from(parts, (part) => {
      if (part instanceof Blob) return part.#bytes;
      if (isBufferSource(part)) return view(part, "Blob");
      return encode(endings === "native" ? `${part}`.replace(/\r\n?/g, "\n") : `${part}`);
    }));
    this.#type = /^[ -~]*$/.test(type) ? `${type}`.toLowerCase() : "";
  }

  get size() { return this.#bytes.length; }
  get type() { return this.#type; }

  /**
   * @param {number} [start]
   * @param {number} [end]
   * @param {string} [type]
   */
  slice(start, end, type) { return new Blob([this.#bytes.subarray(start, end)], { type }); }
  stream() { return toStream(this.#bytes); }
  async text() { return decode(this.#bytes); }
  async bytes() { return this.#bytes.slice(); }
  async arrayBuffer() { return this.#bytes.slice().buffer; }
  get [Symbol.toStringTag]() { return "Blob"; }
}

class File extends Blob {
  #name;
  #lastModified;

  /**
   * @param {Iterable<unknown>} parts
   * @param {string} name
   * @param {FilePropertyBag} [options]
   */
  constructor(parts, name, options) {
    if (name === undefined) throw new TypeError("File: the name is required");
    super(parts, options);
    this.#name = wellFormed(`${name}`);
    this.#lastModified = Math.trunc(options?.lastModified ?? Date.now()) || 0;
  }

  get name() { return this.#name; }
  get lastModified() { return this.#lastModified; }
  get [Symbol.toStringTag]() { return "File"; }
}

module.exports = { Blob, File, contents };
