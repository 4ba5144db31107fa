// The global web APIs available to a loader. For Buffer, process and Node's modules, install @types/node.
// Use this file in place of TypeScript's "dom" library, which declares much more.

declare const self: typeof globalThis

/** Writes to the namespace's log. The first argument may be a format string. */
declare const console: Record<
  "trace" | "debug" | "log" | "info" | "warn" | "error" | "assert" | "dir" | "dirxml" | "table" | "group" | "groupCollapsed" | "groupEnd" | "clear",
  (...values: unknown[]) => void
> & Record<"count" | "countReset" | "time" | "timeLog" | "timeEnd", (label?: string, ...values: unknown[]) => void>

/** Logs an error without failing the call. */
declare function reportError(error: unknown): void

declare const navigator: Navigator
declare class Navigator { readonly userAgent: string }

declare const performance: Performance
declare class Performance extends EventTarget {
  readonly timeOrigin: number
  /** Whole milliseconds since the script's runtime started. */
  now(): number
  toJSON(): { timeOrigin: number }
}

/** A timer is dropped when the call that set it ends. An exception in the callback fails the call. */
declare function setTimeout<A extends unknown[]>(callback: (...args: A) => void, ms?: number, ...args: A): number
declare function setTimeout(callback: (value: void) => void, ms?: number): number
declare function setInterval<A extends unknown[]>(callback: (...args: A) => void, ms?: number, ...args: A): number
declare function clearTimeout(id?: number | null): void
declare function clearInterval(id?: number | null): void
declare function queueMicrotask(callback: () => void): void

/** Makes a deep copy. ArrayBuffers, message ports and streams can be transferred. */
declare function structuredClone<T>(value: T, options?: { transfer?: Iterable<object> }): T

type DOMExceptionCodes = Readonly<Record<`${
  | "INDEX_SIZE" | "DOMSTRING_SIZE" | "HIERARCHY_REQUEST" | "WRONG_DOCUMENT" | "INVALID_CHARACTER" | "NO_DATA_ALLOWED" | "NO_MODIFICATION_ALLOWED"
  | "NOT_FOUND" | "NOT_SUPPORTED" | "INUSE_ATTRIBUTE" | "INVALID_STATE" | "SYNTAX" | "INVALID_MODIFICATION" | "NAMESPACE" | "INVALID_ACCESS"
  | "VALIDATION" | "TYPE_MISMATCH" | "SECURITY" | "NETWORK" | "ABORT" | "URL_MISMATCH" | "QUOTA_EXCEEDED" | "TIMEOUT" | "INVALID_NODE_TYPE" | "DATA_CLONE"
}_ERR`, number>>
interface DOMException extends Error, DOMExceptionCodes { readonly code: number }
declare const DOMException: DOMExceptionCodes & { prototype: DOMException; new (message?: string, name?: string): DOMException }

// URLs

declare class URLSearchParams {
  constructor(init?: string | Record<string, string> | Iterable<[string, string]>)
  readonly size: number
  append(name: string, value: string): void
  delete(name: string, value?: string): void
  get(name: string): string | null
  getAll(name: string): string[]
  has(name: string, value?: string): boolean
  set(name: string, value: string): void
  sort(): void
  forEach(f: (value: string, name: string, all: URLSearchParams) => void, self?: unknown): void
  entries(): IterableIterator<[string, string]>
  keys(): IterableIterator<string>
  values(): IterableIterator<string>
  [Symbol.iterator](): IterableIterator<[string, string]>
  toString(): string
}

declare class URL {
  constructor(url: string | URL, base?: string | URL)
  static canParse(url: string | URL, base?: string | URL): boolean
  static parse(url: string | URL, base?: string | URL): URL | null
  href: string
  readonly origin: string
  protocol: string
  username: string
  password: string
  host: string
  hostname: string
  port: string
  pathname: string
  search: string
  hash: string
  readonly searchParams: URLSearchParams
  toString(): string
  toJSON(): string
}

type URLComponent = "protocol" | "username" | "password" | "hostname" | "port" | "pathname" | "search" | "hash"
type URLPatternInput = string | Partial<Record<URLComponent | "baseURL", string>>

declare const URLPattern: {
  new (pattern?: URLPatternInput, options?: { ignoreCase?: boolean }): URLPattern
  new (pattern: string, baseURL: string, options?: { ignoreCase?: boolean }): URLPattern
}
interface URLPattern extends Readonly<Record<URLComponent, string>> {
  test(input?: URLPatternInput, baseURL?: string): boolean
  exec(input?: URLPatternInput, baseURL?: string): Record<URLComponent, { input: string; groups: Record<string, string | undefined> }> | null
}

// Text and binary data

type BufferSource = ArrayBuffer | ArrayBufferView

declare function atob(text: string): string
declare function btoa(text: string): string

declare class TextEncoder {
  readonly encoding: "utf-8"
  encode(text?: string): Uint8Array
  encodeInto(text: string, target: Uint8Array): { read: number; written: number }
}

interface TextDecoderOptions { fatal?: boolean; ignoreBOM?: boolean }

/** Supports the encodings of the WHATWG Encoding Standard. */
declare class TextDecoder {
  constructor(label?: string, options?: TextDecoderOptions)
  readonly encoding: string
  readonly fatal: boolean
  readonly ignoreBOM: boolean
  decode(source?: BufferSource, options?: { stream?: boolean }): string
}

type BlobPart = string | BufferSource | Blob
interface BlobPropertyBag { type?: string; endings?: "transparent" | "native" }
interface FilePropertyBag extends BlobPropertyBag { lastModified?: number }

declare class Blob {
  constructor(parts?: Iterable<BlobPart>, options?: BlobPropertyBag)
  readonly size: number
  readonly type: string
  slice(start?: number, end?: number, type?: string): Blob
  stream(): ReadableStream<Uint8Array>
  text(): Promise<string>
  bytes(): Promise<Uint8Array>
  arrayBuffer(): Promise<ArrayBuffer>
}

declare class File extends Blob {
  constructor(parts: Iterable<BlobPart>, name: string, options?: FilePropertyBag)
  readonly name: string
  readonly lastModified: number
}

// Fetch

/** Has the same allow list and limits as ctx.fetch. It resolves once the whole body has arrived. As in Node.js, it ignores unknown options. */
declare function fetch(input: RequestInfo | URL, init?: RequestInit): Promise<Response>

type RequestInfo = string | Request
type HeadersInit = Record<string, string> | Iterable<readonly string[]>
type BodyInit = BlobPart | FormData | URLSearchParams | ReadableStream<Uint8Array>

interface RequestInit {
  method?: string
  headers?: HeadersInit
  body?: BodyInit | null
  redirect?: "follow" | "manual" | "error"
  signal?: AbortSignal | null
  /** Sets Cache-Control for upstream caches. There is no local HTTP cache. */
  cache?: "default" | "no-store" | "reload" | "no-cache" | "force-cache"
  integrity?: string
  referrer?: string
  referrerPolicy?: string
  // As in Node.js, these do not affect the request: there is no page and no cookie store.
  credentials?: "omit" | "same-origin" | "include"
  duplex?: "half"
  keepalive?: boolean
  mode?: "cors" | "no-cors" | "same-origin"
  priority?: "auto" | "high" | "low"
}

interface ResponseInit { status?: number; statusText?: string; headers?: HeadersInit }

interface NamedValues<V> extends Iterable<[string, V]> {
  get(name: string): V | null
  has(name: string): boolean
  delete(name: string): void
  forEach(callback: (value: V, name: string, all: this) => void, thisArg?: unknown): void
  entries(): IterableIterator<[string, V]>
  keys(): IterableIterator<string>
  values(): IterableIterator<V>
}

declare const Headers: new (init?: HeadersInit) => Headers
interface Headers extends NamedValues<string> {
  append(name: string, value: string): void
  set(name: string, value: string): void
  getSetCookie(): string[]
}

declare const FormData: new () => FormData
interface FormData extends NamedValues<string | File> {
  append(name: string, value: string | Blob, filename?: string): void
  set(name: string, value: string | Blob, filename?: string): void
  getAll(name: string): (string | File)[]
}

/** A body can be read only once. */
interface Body {
  readonly headers: Headers
  readonly body: ReadableStream<Uint8Array> | null
  readonly bodyUsed: boolean
  /** Decodes UTF-8, dropping a byte order mark and replacing invalid bytes with U+FFFD. */
  text(): Promise<string>
  json<T = unknown>(): Promise<T>
  bytes(): Promise<Uint8Array>
  arrayBuffer(): Promise<ArrayBuffer>
  blob(): Promise<Blob>
  formData(): Promise<FormData>
}

declare const Request: new (input: RequestInfo | URL, init?: RequestInit) => Request
interface Request extends Body, Readonly<Required<Omit<RequestInit, "headers" | "body" | "priority">>> {
  readonly url: string
  readonly signal: AbortSignal
  /** Empty in a fetch handler's request, and undefined in any other. */
  readonly cf?: Record<string, unknown>
  clone(): Request
}

/** The Cache API of Cloudflare Workers. It keeps nothing, so match always misses. */
declare const caches: { readonly default: Cache; open(name: string): Promise<Cache> }
interface Cache {
  match(request: RequestInfo | URL): Promise<Response | undefined>
  put(request: RequestInfo | URL, response: Response): Promise<void>
  delete(request: RequestInfo | URL): Promise<boolean>
}

declare const Response: {
  new (body?: BodyInit | null, init?: ResponseInit): Response
  json(value: unknown, init?: ResponseInit): Response
  redirect(url: string | URL, status?: number): Response
  error(): Response
}
interface Response extends Body {
  readonly status: number
  readonly statusText: string
  readonly ok: boolean
  readonly url: string
  readonly redirected: boolean
  readonly type: "basic" | "default" | "error"
  /** The trailers of a fetched response, such as grpc-status, if it has any. This member is not standard. */
  readonly trailers?: Headers
  clone(): Response
}

// Events

interface EventInit { bubbles?: boolean; cancelable?: boolean; composed?: boolean }
interface AddEventListenerOptions { capture?: boolean; once?: boolean; passive?: boolean; signal?: AbortSignal }
type EventListener<E = Event> = ((event: E) => void) | { handleEvent(event: E): void }

declare class Event {
  constructor(type: string, init?: EventInit)
  readonly type: string
  readonly bubbles: boolean
  readonly cancelable: boolean
  readonly composed: boolean
  readonly defaultPrevented: boolean
  readonly eventPhase: number
  readonly timeStamp: number
  readonly target: EventTarget | null
  readonly currentTarget: EventTarget | null
  composedPath(): EventTarget[]
  preventDefault(): void
  stopPropagation(): void
  stopImmediatePropagation(): void
}

declare class EventTarget {
  addEventListener<E extends Event>(type: string, listener: EventListener<E> | null, options?: boolean | AddEventListenerOptions): void
  removeEventListener<E extends Event>(type: string, listener: EventListener<E> | null, options?: boolean | { capture?: boolean }): void
  dispatchEvent(event: Event): boolean
}

declare class CustomEvent<T = unknown> extends Event {
  constructor(type: string, init?: EventInit & { detail?: T })
  readonly detail: T
}

declare class MessageEvent<T = unknown> extends Event {
  constructor(type: string, init?: EventInit & { data?: T; origin?: string; lastEventId?: string })
  readonly data: T
  readonly origin: string
  readonly lastEventId: string
}

declare class ErrorEvent extends Event {
  constructor(type: string, init?: EventInit & { message?: string; filename?: string; lineno?: number; colno?: number; error?: unknown })
  readonly message: string
  readonly filename: string
  readonly lineno: number
  readonly colno: number
  readonly error: unknown
}

declare class PromiseRejectionEvent extends Event {
  constructor(type: string, init: EventInit & { promise: Promise<unknown>; reason?: unknown })
  readonly promise: Promise<unknown>
  readonly reason: unknown
}

declare class MessageChannel { readonly port1: MessagePort; readonly port2: MessagePort }
declare class MessagePort extends EventTarget {
  private constructor()
  onmessage: ((event: MessageEvent) => void) | null
  postMessage(message: unknown, transfer?: ArrayBuffer[]): void
  start(): void
  close(): void
}

declare class AbortController { readonly signal: AbortSignal; abort(reason?: unknown): void }
declare class AbortSignal extends EventTarget {
  private constructor()
  static abort(reason?: unknown): AbortSignal
  static any(signals: Iterable<AbortSignal>): AbortSignal
  static timeout(ms: number): AbortSignal
  readonly aborted: boolean
  readonly reason: unknown
  onabort: ((event: Event) => void) | null
  throwIfAborted(): void
}

// Streams

interface QueuingStrategy<T = unknown> { highWaterMark?: number; size?(chunk: T): number }
declare const CountQueuingStrategy: new (init: { highWaterMark: number }) => Required<QueuingStrategy>
declare const ByteLengthQueuingStrategy: new (init: { highWaterMark: number }) => Required<QueuingStrategy<ArrayBufferView>>

interface ReadableWritablePair<R = unknown, W = unknown> { readonly readable: ReadableStream<R>; readonly writable: WritableStream<W> }
interface StreamPipeOptions { preventAbort?: boolean; preventCancel?: boolean; preventClose?: boolean; signal?: AbortSignal }
interface StreamSource<C> { start?(controller: C): unknown; pull?(controller: C): unknown; cancel?(reason: unknown): unknown }
type ReadableStreamReadResult<T> = { done: false; value: T } | { done: true; value?: T }

declare class ReadableStream<R = unknown> {
  constructor(source: StreamSource<ReadableByteStreamController> & { type: "bytes"; autoAllocateChunkSize?: number }, strategy?: { highWaterMark?: number })
  constructor(source?: StreamSource<ReadableStreamDefaultController<R>>, strategy?: QueuingStrategy<R>)
  static from<T>(chunks: Iterable<T> | AsyncIterable<T>): ReadableStream<T>
  readonly locked: boolean
  cancel(reason?: unknown): Promise<void>
  getReader(): ReadableStreamDefaultReader<R>
  getReader(options: { mode: "byob" }): ReadableStreamBYOBReader
  pipeThrough<T>(transform: ReadableWritablePair<T, R>, options?: StreamPipeOptions): ReadableStream<T>
  pipeTo(destination: WritableStream<R>, options?: StreamPipeOptions): Promise<void>
  tee(): [ReadableStream<R>, ReadableStream<R>]
  values(options?: { preventCancel?: boolean }): AsyncIterableIterator<R>
  [Symbol.asyncIterator](): AsyncIterableIterator<R>
}

interface ReadableStreamGenericReader { readonly closed: Promise<void>; cancel(reason?: unknown): Promise<void>; releaseLock(): void }
declare const ReadableStreamDefaultReader: new <R>(stream: ReadableStream<R>) => ReadableStreamDefaultReader<R>
interface ReadableStreamDefaultReader<R = unknown> extends ReadableStreamGenericReader { read(): Promise<ReadableStreamReadResult<R>> }
declare const ReadableStreamBYOBReader: new (stream: ReadableStream<Uint8Array>) => ReadableStreamBYOBReader
interface ReadableStreamBYOBReader extends ReadableStreamGenericReader {
  read<T extends ArrayBufferView>(view: T, options?: { min?: number }): Promise<ReadableStreamReadResult<T>>
}

declare abstract class ReadableStreamDefaultController<R = unknown> {
  readonly desiredSize: number | null
  enqueue(chunk: R): void
  close(): void
  error(reason?: unknown): void
}

declare abstract class ReadableByteStreamController extends ReadableStreamDefaultController<ArrayBufferView> {
  readonly byobRequest: ReadableStreamBYOBRequest | null
}

declare abstract class ReadableStreamBYOBRequest {
  readonly view: ArrayBufferView | null
  respond(bytesWritten: number): void
  respondWithNewView(view: ArrayBufferView): void
}

declare class WritableStream<W = unknown> {
  constructor(sink?: {
    start?(controller: WritableStreamDefaultController): unknown
    write?(chunk: W, controller: WritableStreamDefaultController): unknown
    close?(): unknown
    abort?(reason: unknown): unknown
  }, strategy?: QueuingStrategy<W>)
  readonly locked: boolean
  abort(reason?: unknown): Promise<void>
  close(): Promise<void>
  getWriter(): WritableStreamDefaultWriter<W>
}

declare abstract class WritableStreamDefaultController { readonly signal: AbortSignal; error(reason?: unknown): void }
declare class WritableStreamDefaultWriter<W = unknown> {
  constructor(stream: WritableStream<W>)
  readonly closed: Promise<void>
  readonly ready: Promise<void>
  readonly desiredSize: number | null
  write(chunk: W): Promise<void>
  abort(reason?: unknown): Promise<void>
  close(): Promise<void>
  releaseLock(): void
}

declare class TransformStream<I = unknown, O = unknown> {
  constructor(transformer?: {
    start?(controller: TransformStreamDefaultController<O>): unknown
    transform?(chunk: I, controller: TransformStreamDefaultController<O>): unknown
    flush?(controller: TransformStreamDefaultController<O>): unknown
    cancel?(reason: unknown): unknown
  }, writableStrategy?: QueuingStrategy<I>, readableStrategy?: QueuingStrategy<O>)
  readonly readable: ReadableStream<O>
  readonly writable: WritableStream<I>
}

declare abstract class TransformStreamDefaultController<O = unknown> {
  readonly desiredSize: number | null
  enqueue(chunk: O): void
  error(reason?: unknown): void
  terminate(): void
}

declare const TextEncoderStream: new () => ReadableWritablePair<Uint8Array, string> & { readonly encoding: "utf-8" }
declare const TextDecoderStream: new (label?: string, options?: TextDecoderOptions) => ReadableWritablePair<string, BufferSource> & Omit<TextDecoder, "decode">

type CompressionFormat = "gzip" | "deflate" | "deflate-raw" | "brotli"
declare const CompressionStream: new (format: CompressionFormat) => ReadableWritablePair<Uint8Array, BufferSource>
declare const DecompressionStream: new (format: CompressionFormat) => ReadableWritablePair<Uint8Array, BufferSource>

// Cryptography

declare const crypto: Crypto
declare abstract class Crypto {
  readonly subtle: SubtleCrypto
  randomUUID(): string
  getRandomValues<T extends ArrayBufferView>(array: T): T
}

/** An algorithm's name, alone or with its parameters. Unsupported algorithms reject with NotSupportedError. */
type AlgorithmIdentifier = string | { name: string; [parameter: string]: unknown }
type KeyFormat = "raw" | "pkcs8" | "spki" | "jwk"
type KeyUsage = "sign" | "verify" | "encrypt" | "decrypt" | "deriveBits" | "deriveKey" | "wrapKey" | "unwrapKey"
interface JsonWebKey { kty?: string; [member: string]: unknown }
interface CryptoKeyPair { privateKey: CryptoKey; publicKey: CryptoKey }

declare abstract class CryptoKey {
  readonly type: "secret" | "private" | "public"
  readonly extractable: boolean
  readonly algorithm: Exclude<AlgorithmIdentifier, string>
  readonly usages: KeyUsage[]
}

declare abstract class SubtleCrypto {
  digest(algorithm: AlgorithmIdentifier, data: BufferSource): Promise<ArrayBuffer>
  sign(algorithm: AlgorithmIdentifier, key: CryptoKey, data: BufferSource): Promise<ArrayBuffer>
  verify(algorithm: AlgorithmIdentifier, key: CryptoKey, signature: BufferSource, data: BufferSource): Promise<boolean>
  encrypt(algorithm: AlgorithmIdentifier, key: CryptoKey, data: BufferSource): Promise<ArrayBuffer>
  decrypt(algorithm: AlgorithmIdentifier, key: CryptoKey, data: BufferSource): Promise<ArrayBuffer>
  generateKey(algorithm: { name: "HMAC" | `AES-${string}`; hash?: AlgorithmIdentifier; length?: number }, extractable: boolean, usages: KeyUsage[]): Promise<CryptoKey>
  generateKey(algorithm: AlgorithmIdentifier, extractable: boolean, usages: KeyUsage[]): Promise<CryptoKeyPair>
  importKey(format: KeyFormat, data: BufferSource | JsonWebKey, algorithm: AlgorithmIdentifier, extractable: boolean, usages: KeyUsage[]): Promise<CryptoKey>
  exportKey(format: "jwk", key: CryptoKey): Promise<JsonWebKey>
  exportKey(format: Exclude<KeyFormat, "jwk">, key: CryptoKey): Promise<ArrayBuffer>
  deriveBits(algorithm: AlgorithmIdentifier, key: CryptoKey, length?: number | null): Promise<ArrayBuffer>
  deriveKey(algorithm: AlgorithmIdentifier, key: CryptoKey, target: AlgorithmIdentifier, extractable: boolean, usages: KeyUsage[]): Promise<CryptoKey>
  wrapKey(format: KeyFormat, key: CryptoKey, wrappingKey: CryptoKey, algorithm: AlgorithmIdentifier): Promise<ArrayBuffer>
  unwrapKey(format: KeyFormat, wrapped: BufferSource, unwrappingKey: CryptoKey, algorithm: AlgorithmIdentifier,
    target: AlgorithmIdentifier, extractable: boolean, usages: KeyUsage[]): Promise<CryptoKey>
}
