// cocache SDK 0.9.0
//
// What the author of a loader uses. host.ts is what a loader may ask of its
// host, exports.ts what the host calls, abi.ts what both sides agree on.

import {
  RESPONSE_RECORD,
  STATUS_ABSENT,
  STATUS_ERROR,
  STATUS_NO_STORE,
  STATUS_RESPONSE,
  STATUS_RESPONSE_NO_STORE,
  STATUS_RETRY,
  STATUS_VALUE,
  TTL_DEFAULT,
  TTL_FOREVER,
  TTL_MAX,
} from "./abi";
import { QueryError } from "./host";
import { bytes } from "./text";

export {
  ERR_BAD_ARGUMENT,
  ERR_DEADLINE,
  ERR_DENIED,
  ERR_FAILED,
  ERR_LIMIT,
  LEVEL_DEBUG,
  LEVEL_ERROR,
  LEVEL_INFO,
  LEVEL_WARN,
  VALUE_ARRAY,
  VALUE_BOOL,
  VALUE_BYTES,
  VALUE_FLOAT,
  VALUE_INTEGER,
  VALUE_JSON,
  VALUE_NULL,
  VALUE_TEXT,
} from "./abi";
export {
  FetchOptions,
  Init,
  Pending,
  QueryError,
  Response,
  SqlValue,
  Table,
  fetch,
  fetchWith,
  get,
  header,
  log,
  now,
  query,
  random,
  secret,
  setting,
  startFetch,
  startFetchWith,
  traceparent,
} from "./host";
export { bytes, text } from "./text";

/** Information about the current load. */
export class Context {
  constructor(
    /** True for a refresh that no reader waits for. */
    readonly background: bool,
    /** When the host ends the call, in milliseconds since 1970. */
    readonly deadline: i64,
    /** The version of the value that is being replaced; 0 when it is not known, and in a batch. */
    readonly previousVersion: u64,
  ) {}
}

/** Loads one key. */
export type Handler = (key: Uint8Array, ctx: Context) => Result;

/** Loads several keys in one call and returns one Result for each, in their order. */
export type BatchHandler = (keys: Uint8Array[], ctx: Context) => Result[];

let handler: Handler | null = null;
let batchHandler: BatchHandler | null = null;

/** Makes load the module's loader. Batches are answered key by key, unless handleAll is called as well. */
export function handle(load: Handler): void {
  handler = load;
}

/** Makes loadAll the loader of batches. */
export function handleAll(loadAll: BatchHandler): void {
  batchHandler = loadAll;
}

/** @hidden What exports.ts calls for one key. */
export function loadOne(key: Uint8Array, ctx: Context): Result {
  const load = handler;
  return load ? load(key, ctx) : error("", "the module has no handler: call handle() at the top level");
}

/** @hidden What exports.ts calls for a batch; null when there is no handler for batches. */
export function loadBatch(keys: Uint8Array[], ctx: Context): Result[] | null {
  const loadAll = batchHandler;
  return loadAll ? loadAll(keys, ctx) : null;
}

/** The answer for one key. Make one with value, respond, absent, retry or error. */
export class Result {
  /** @hidden */ ttlMs: u32 = TTL_DEFAULT;
  /** @hidden */ versionOf: u64 = 0;
  /** @hidden */ contentTypeOf: Uint8Array = new Uint8Array(0);
  /** @hidden */ code: Uint8Array = new Uint8Array(0);
  /** @hidden */ tagsOf: Uint8Array[] = [];

  /** @hidden */
  constructor(
    public status: u32,
    readonly body: Uint8Array,
  ) {}

  /** Sets how long the result may be cached, in milliseconds. The host refuses 0. */
  ttl(ms: i64): Result {
    this.ttlMs = <u32>min(max(ms, 0), <i64>TTL_MAX);
    return this;
  }

  /** Caches the result with no expiry. */
  forever(): Result {
    this.ttlMs = TTL_FOREVER;
    return this;
  }

  /** Gives the answer a version, which orders the values of one key. */
  version(version: u64): Result {
    this.versionOf = version;
    return this;
  }

  /** Gives a raw value a content type. */
  contentType(type: string): Result {
    this.contentTypeOf = bytes(type);
    return this;
  }

  /** Adds tags by which a value or an absent result can be invalidated. */
  tags(tags: string[]): Result {
    for (let i = 0; i < tags.length; i++) this.tagsOf.push(bytes(tags[i]));
    return this;
  }

  /** Returns the value to waiting readers without caching it. */
  noStore(): Result {
    if (this.status == STATUS_VALUE) this.status = STATUS_NO_STORE;
    if (this.status == STATUS_RESPONSE) this.status = STATUS_RESPONSE_NO_STORE;
    return this;
  }
}

/** The key's value, encoded as the namespace's codec says: a string, a Uint8Array or an ArrayBuffer. It is copied. */
export function value<T>(v: T): Result {
  if (isString<T>()) return new Result(STATUS_VALUE, bytes(changetype<string>(v)));
  if (idof<NonNullable<T>>() == idof<ArrayBuffer>())
    return copiedValue(Uint8Array.wrap(changetype<ArrayBuffer>(v)));
  if (idof<NonNullable<T>>() == idof<Uint8Array>()) return copiedValue(changetype<Uint8Array>(v));
  return ERROR("a value must be a string, a Uint8Array or an ArrayBuffer");
}

// The copy has room for its record's header and for tags, so that exports.ts need not copy it again.
function copiedValue(v: Uint8Array): Result {
  const body = Uint8Array.wrap(new ArrayBuffer(RESPONSE_RECORD + v.length + v.length / 32), RESPONSE_RECORD, v.length);
  body.set(v);
  return new Result(STATUS_VALUE, body);
}

/** An HTTP status, pairs of a header's name and value, and a body, whatever the namespace's codec is. */
export function respond(status: i32, headers: string[][], body: Uint8Array): Result {
  let lines = `${status}\n`;
  // The host refuses a carriage return, so a line feed cannot start another header.
  for (let i = 0; i < headers.length; i++) lines += `${headers[i][0]}: ${headers[i][1]}`.replaceAll("\n", "\r") + "\n";
  const head = bytes(lines + "\n");
  const message = new Uint8Array(head.length + body.length);
  message.set(head);
  message.set(body, head.length);
  return new Result(STATUS_RESPONSE, message);
}

/** The key does not exist. */
export function absent(): Result {
  return new Result(STATUS_ABSENT, new Uint8Array(0));
}

/** Reports a temporary failure. after is the minimum delay before a retry, in milliseconds, 0 when not known. */
export function retry(message: string, after: i64 = 0): Result {
  const r = new Result(STATUS_RETRY, bytes(message));
  return after > 0 ? r.ttl(after) : r;
}

/** The load failed. The code is a short identifier for clients and may be empty. */
export function error(code: string, message: string): Result {
  const r = new Result(STATUS_ERROR, bytes(message));
  r.code = bytes(code);
  return r;
}

/** The result for a failed query: a retry if the failure is temporary, and otherwise an error. */
export function failure(e: QueryError): Result {
  return e.temporary ? retry(e.message) : error(e.code, e.message);
}
