/**
 * @type {{
 *   newCompressor(format: string): {write(bytes: Uint8Array): Uint8Array, close(): Uint8Array},
 *   newDecompressor(format: string): {write(bytes: Uint8Array): void, read(): Uint8Array | null},
 * }}
 */
const native = require("native");
const { encode, view } = require("./bytes.cjs");
const { ReadableStream, TransformStream } = require("./streams.gen.js");

class StreamPair {
  #pair;

  /** @param {ReadableWritablePair} pair */
  constructor(pair) { this.#pair = pair; }
  get readable() { return this.#pair.readable; }
  get writable() { return this.#pair.writable; }
  get [Symbol.toStringTag]() { return this.constructor.name; }
}

/**
 * Returns a stream that emits the non-empty results of two functions.
 * @param {(chunk: unknown) => string | Uint8Array} convert
 * @param {() => string | Uint8Array} finish
 * @param {number} highWaterMark how much unread output it holds before writes wait
 */
function converter(convert, finish, highWaterMark = 0) {
  /** @type {(output: string | Uint8Array, controller: TransformStreamDefaultController) => void} */
  const emit = (output, controller) => {
    if (output.length > 0) controller.enqueue(output);
  };
  return new TransformStream({
    transform: (chunk, controller) => emit(convert(chunk), controller),
    flush: (controller) => emit(finish(), controller),
  }, undefined, { highWaterMark, size: (/** @type {string | Uint8Array} */ output) => output.length });
}

class TextEncoderStream extends StreamPair {
  constructor() {
    let highSurrogate = ""; // held back until the next chunk completes the pair
    super(converter((chunk) => {
      const text = `${highSurrogate}${chunk}`;
      highSurrogate = (text.charCodeAt(text.length - 1) & 0xfc00) === 0xd800 ? text.slice(-1) : "";
      return encode(text.slice(0, text.length - highSurrogate.length));
    }, () => encode(highSurrogate)));
  }

  get encoding() { return "utf-8"; }
}

class TextDecoderStream extends StreamPair {
  #decoder;

  /** @param {TextDecoderOptions} [options] */
  constructor(label = "utf-8", options) {
    const { TextDecoder } = require("./encoding.cjs");
    const decoder = new TextDecoder(label, options);
    super(converter((chunk) => decoder.decode(view(chunk, "TextDecoderStream"), { stream: true }), () => decoder.decode()));
    this.#decoder = decoder;
  }

  get encoding() { return this.#decoder.encoding; }
  get fatal() { return this.#decoder.fatal; }
  get ignoreBOM() { return this.#decoder.ignoreBOM; }
}

class CompressionStream extends StreamPair {
  /** @param {string} format */
  constructor(format) {
    const compressor = native.newCompressor(`${format}`);
    super(converter((chunk) => compressor.write(view(chunk, "CompressionStream")), compressor.close, 64 * 1024));
  }
}

// Go's decompressors cannot pause for more input, so output starts when the input
// has ended. It is then produced on demand, which lets a reader stop early.
class DecompressionStream extends StreamPair {
  /** @param {string} format */
  constructor(format) {
    const decompressor = native.newDecompressor(`${format}`);
    const input = new TransformStream({ transform: (chunk) => decompressor.write(view(chunk, "DecompressionStream")) });
    const reader = input.readable.getReader();
    const readable = new ReadableStream({
      start: () => reader.read(), // settles when the input ends, because it emits no chunks
      pull(controller) {
        const chunk = decompressor.read();
        if (chunk) controller.enqueue(chunk);
        else controller.close();
      },
      cancel: (reason) => reader.cancel(reason),
    });
    super({ readable, writable: input.writable });
  }
}

module.exports = { TextEncoderStream, TextDecoderStream, CompressionStream, DecompressionStream };
