// The work of body.go and bodystream.go that needs streams or other classes that are written in JavaScript.
const { concat, encode, isBufferSource, view } = require("./bytes.cjs");

/**
 * The held bodies behind streams, so that new Response(response.body) does not load them.
 * @type {WeakMap<object, object>}
 */
const heldByStream = new WeakMap();

/** @param {object} stream */
const heldOf = (stream) => heldByStream.get(stream);

/**
 * Returns the stream of a body. A held one is loaded only when the stream is read.
 * @param {{isRead: boolean, held: object | null, load(): Uint8Array<ArrayBuffer>}} source
 * @param {ReadableStream} [unopened] an empty object, which becomes the stream
 */
function open({ isRead, held, load }, unopened) {
  const { ReadableStream } = require("./streams.cjs");
  /** @param {{enqueue(chunk: Uint8Array<ArrayBuffer>): void, close(): void}} controller */
  function fill(controller) {
    const bytes = load();
    if (bytes.length > 0) controller.enqueue(bytes);
    controller.close();
  }
  let stream = new ReadableStream(held ? { type: "bytes", pull: fill } : { type: "bytes", start: fill });
  if (unopened && Object.isExtensible(unopened)) { // a frozen stream is unusable, but must not fail the others
    // The library keeps a stream's state in its properties, and only the controller refers back to it.
    stream = Object.assign(Object.setPrototypeOf(unopened, ReadableStream.prototype), stream);
    Reflect.get(stream, "_readableStreamController")._controlledReadableByteStream = stream;
  }
  if (held) heldByStream.set(stream, held);
  if (isRead) stream.getReader().read();
  return stream;
}

/** @param {AsyncIterable<unknown>} iterable whose strings are encoded, as in Node.js */
function streamOfIterable(iterable) {
  const { ReadableStream } = require("./streams.cjs");
  const chunks = ReadableStream.from(iterable).getReader();
  /** @param {ReadableStreamDefaultController} controller */
  async function pull(controller) {
    const { done, value } = await chunks.read();
    if (done) controller.close();
    else controller.enqueue(typeof value === "string" ? encode(value) : value);
  }
  return new ReadableStream({ pull, cancel: (reason) => chunks.cancel(reason) }, { highWaterMark: 0 });
}

/**
 * Converts a BodyInit that Go does not know. Comparing tags avoids installing each class to test for it.
 * @param {object} init
 * @returns {{bytes: Uint8Array | null, stream: ReadableStream | null, type: string}} the bytes are never modified
 */
function extract(init) {
  if (isBufferSource(init)) return { bytes: view(init, "body").slice(), stream: null, type: "" };
  const object = Object(init);
  switch (object[Symbol.toStringTag]) {
    case "Blob":
    case "File":
      return { bytes: require("./blob.cjs").contents(object), stream: null, type: `${object.type ?? ""}` };
    case "FormData":
      return { ...require("./formdata.cjs").serialize(object), stream: null };
  }
  if (object[Symbol.asyncIterator]) return { bytes: null, stream: streamOfIterable(object), type: "" };
  return { bytes: encode(`${init}`), stream: null, type: "text/plain;charset=UTF-8" };
}

/** @param {ReadableStream} stream */
const move = (stream) => stream.pipeThrough(new (require("./streams.cjs").TransformStream)());

/**
 * @param {ReadableStream} stream
 * @param {(bytes: Uint8Array) => unknown} decode
 */
async function read(stream, decode) {
  const reader = stream.getReader();
  const chunks = [];
  for (let next = await reader.read(); !next.done; next = await reader.read()) {
    if (!(next.value instanceof Uint8Array)) throw new TypeError(`a body stream must produce Uint8Array chunks, got ${typeof next.value}`);
    chunks.push(next.value);
  }
  return decode(concat(chunks));
}

/** @type {(bytes: Uint8Array<ArrayBuffer>, owner: Request | Response) => unknown} */
const formData = (bytes, { headers }) => require("./formdata.cjs").parse(bytes, headers.get("content-type") ?? "");

/** @type {(bytes: Uint8Array<ArrayBuffer>, owner: Request | Response) => unknown} */
const blob = (bytes, { headers }) => new (require("./blob.cjs").Blob)([bytes], { type: headers.get("content-type")?.replace(/\s*;\s*/g, ";") });

/**
 * Waits for a promise, unless the signal aborts first.
 * @template T
 * @param {Promise<T>} promise
 * @param {AbortSignal | null} signal
 * @returns {Promise<T>}
 */
function abortable(promise, signal) {
  if (!signal) return promise;
  return new Promise((resolve, reject) => {
    const abort = () => reject(signal.reason);
    if (signal.aborted) abort();
    signal.addEventListener("abort", abort);
    promise.then(resolve, reject).then(() => signal.removeEventListener("abort", abort));
  });
}

/**
 * Sends a request that has a signal, or a stream as its body.
 * @param {Promise<ArrayBuffer> | null} body
 * @param {AbortSignal | null} signal
 * @param {(body: ArrayBuffer | null) => {response: Promise<Response>, cancel(): void}} start
 */
async function send(body, signal, start) {
  const bytes = body && await abortable(body, signal);
  if (signal?.aborted) throw signal.reason;
  const { response, cancel } = start(bytes);
  return await abortable(response, signal).finally(cancel);
}

module.exports = { blob, extract, formData, heldOf, move, open, read, send };
