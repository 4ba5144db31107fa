// Node's streams, and what the library leaves out: the conversions to and from web streams, and the consumers.

const Stream = require("./node-stream.gen.js");
const { Buffer } = require("./node-buffer.cjs");
const { unsupported } = require("./node-unsupported.cjs");

for (const name of /** @type {const} */ (["Writable", "Duplex"])) {
  Object.assign(Stream[name], { fromWeb: unsupported(`stream.${name}.fromWeb`), toWeb: unsupported(`stream.${name}.toWeb`) });
}

Object.assign(Stream.Readable, {
  /** @param {AsyncIterable<unknown>} stream @param {object} [options] */
  fromWeb: (stream, options) => Stream.Readable.from(stream, { objectMode: false, ...options }),

  /** @param {AsyncIterable<unknown> & {readableObjectMode: boolean}} stream */
  toWeb(stream) {
    const { ReadableStream, TransformStream } = require("./streams.cjs");
    return ReadableStream.from(stream).pipeThrough(new TransformStream({
      transform(chunk, controller) {
        controller.enqueue(Buffer.isBuffer(chunk) && !stream.readableObjectMode ? new Uint8Array(chunk) : chunk);
      },
    }));
  },
});

/** @typedef {AsyncIterable<string | Uint8Array<ArrayBuffer>>} Source */

/** @param {Source} source */
async function blob(source) {
  const { Blob } = require("./blob.cjs");
  const chunks = [];
  const iterator = source[Symbol.asyncIterator](); // the engine has no for await
  for (let step = await iterator.next(); !step.done; step = await iterator.next()) chunks.push(step.value);
  return new Blob(chunks);
}

/** @type {Record<string, (source: Source) => Promise<unknown>>} */
const consumers = {
  blob,
  arrayBuffer: async (source) => (await blob(source)).arrayBuffer(),
  buffer: async (source) => Buffer.from(await consumers.arrayBuffer(source)),
  text: async (source) => (await blob(source)).text(),
  json: async (source) => JSON.parse(`${await consumers.text(source)}`),
};

module.exports = { Stream, consumers };
