// What a loader may ask of its host.

import {
  ERR_BAD_ARGUMENT,
  ERR_DEADLINE,
  ERR_DENIED,
  ERR_LIMIT,
  ERR_NOT_FOUND,
  ERR_RECURSION,
  VALUE_ARRAY,
  VALUE_BYTES,
  VALUE_HEADER,
  VALUE_NULL,
  VALUE_RETRY,
  VALUE_TEXT,
  hostClose,
  hostFetch,
  hostFetchWith,
  hostGet,
  hostInfo,
  hostLog,
  hostNowMs,
  hostQuery,
  hostRandom,
  hostRead,
  hostRequestHeader,
  hostSecret,
  hostSetting,
  hostTraceparent,
  hostTrailers,
} from "./abi";
import { bytes, text } from "./text";

/** Writes one line to the namespace's log, at one of the levels LEVEL_DEBUG, LEVEL_INFO, LEVEL_WARN, LEVEL_ERROR. */
export function log(level: u32, line: string): void {
  const b = bytes(line);
  hostLog(level, b.dataStart, b.byteLength);
}

/** Returns a value from loader.settings, or null if it is not set. */
export function setting(name: string): string | null {
  return lookUp(hostSetting, name);
}

/** A secret that the configuration exposes to the loader, null when it does not. */
export function secret(name: string): string | null {
  return lookUp(hostSecret, name);
}

/** Returns a request header that the route lists in loader-headers, or null. The name is not case-sensitive. */
export function header(name: string): string | null {
  return lookUp(hostRequestHeader, name);
}

// A host function says how long its text is and writes it once there is room.
function lookUp(find: (name: usize, nameSize: u32, buf: usize, bufSize: u32) => i32, name: string): string | null {
  const n = bytes(name);
  const size = find(n.dataStart, n.byteLength, 0, 0);
  if (size < 0) return null;
  const b = new Uint8Array(size);
  find(n.dataStart, n.byteLength, b.dataStart, size);
  return text(b);
}

/** Returns the load's W3C traceparent header; null when there is none. */
export function traceparent(): string | null {
  const size = hostTraceparent(0, 0);
  if (size < 0) return null;
  const b = new Uint8Array(size);
  hostTraceparent(b.dataStart, size);
  return text(b);
}

/** The time, in milliseconds since 1970. */
export function now(): i64 {
  return hostNowMs();
}

/** Returns the given number of random bytes. */
export function random(size: i32): Uint8Array {
  const b = new Uint8Array(size);
  hostRandom(b.dataStart, size);
  return b;
}

/** Options of an HTTP request. */
export class Init {
  method: string = "GET";
  /** Pairs of a name and a value. */
  headers: string[][] = [];
  body: Uint8Array = new Uint8Array(0);
}

/** Performs a request. */
export function fetch(url: string, init: Init = new Init()): Response {
  return startFetch(url, init).response();
}

/** Starts a request and returns at once, so that several can run concurrently. */
export function startFetch(url: string, init: Init = new Init()): Pending {
  const request = encodeRequest(url, init);
  return new Pending(hostFetch(request.dataStart, request.byteLength));
}

/** Init with further options. */
export class FetchOptions extends Init {
  /** Unless it is 0, the request fails with ERR_DEADLINE after this many milliseconds, and the load continues. */
  timeout: u32 = 0;
  /** "follow", "manual" to get the redirecting response, or "error". */
  redirect: string = "follow";
}

/** Like fetch, with further options. The response also has its trailers. */
export function fetchWith(url: string, options: FetchOptions = new FetchOptions()): Response {
  return startFetchWith(url, options).response();
}

/** Like startFetch, with further options. The response also has its trailers. */
export function startFetchWith(url: string, options: FetchOptions = new FetchOptions()): Pending {
  const request = encodeRequest(url, options);
  const lines = bytes(headLine(`timeout-ms: ${options.timeout}`) + headLine(`redirect: ${options.redirect}`));
  const handle = hostFetchWith(request.dataStart, request.byteLength, lines.dataStart, lines.byteLength);
  return new Pending(handle, readTrailers);
}

function readTrailers(handle: i32): string[][] {
  const lines = new Uint8Array(hostTrailers(handle, 0, 0));
  hostTrailers(handle, lines.dataStart, lines.byteLength);
  return fields(String.UTF8.decode(lines.buffer).split("\n"));
}

function encodeRequest(url: string, init: Init): Uint8Array {
  let head = headLine(`${init.method} ${url}`);
  for (let i = 0; i < init.headers.length; i++) head += headLine(`${init.headers[i][0]}: ${init.headers[i][1]}`);
  const h = bytes(head + "\n");
  const request = new Uint8Array(h.byteLength + init.body.byteLength);
  request.set(h);
  request.set(init.body, h.byteLength);
  return request;
}

// A carriage return does not end a line, so a key that is part of one cannot add a header.
function headLine(line: string): string {
  return line.replaceAll("\n", "\r") + "\n";
}

/** A request that the host performs. The end of the call ends it too. */
export class Pending {
  constructor(private handle: i32, private trailersOf: ((handle: i32) => string[][]) | null = null) {}

  /** Waits for the response. */
  response(): Response {
    const size = this.handle < 0 ? this.handle : hostInfo(this.handle, 0, 0);
    if (size < 0) {
      hostClose(this.handle);
      return new Response(size);
    }
    const head = new Uint8Array(size);
    hostInfo(this.handle, head.dataStart, size);
    const r = new Response(0);
    readHead(r, String.UTF8.decode(head.buffer));
    const trailersOf = this.trailersOf; // a parameter, so that a module without options does not import it
    if (trailersOf) r.trailers = trailersOf(this.handle);
    r.body = readAll("fetch", this.handle);
    return r;
  }
}

// The head is `200 https://example.com/`, then lines of `name: value`.
function readHead(r: Response, head: string): void {
  const lines = head.split("\n");
  const blank = lines[0].indexOf(" ");
  r.status = I32.parseInt(lines[0].substring(0, blank));
  r.url = lines[0].substring(blank + 1);
  r.headers = fields(lines.slice(1));
}

// The last line is empty.
function fields(lines: string[]): string[][] {
  const pairs: string[][] = [];
  for (let i = 0; i < lines.length - 1; i++) {
    const colon = lines[i].indexOf(": ");
    pairs.push([lines[i].substring(0, colon), lines[i].substring(colon + 2)]);
  }
  return pairs;
}

function firstField(pairs: string[][], name: string): string | null {
  const wanted = name.toLowerCase();
  for (let i = 0; i < pairs.length; i++) {
    if (pairs[i][0].toLowerCase() == wanted) return pairs[i][1];
  }
  return null;
}

/** An HTTP response, or why there is none. */
export class Response {
  /** 0 when there is no response. */
  status: i32 = 0;
  /** The final URL, after redirects. */
  url: string = "";
  /** Pairs of a name and a value. */
  headers: string[][] = [];
  /** Like headers. Only fetchWith and startFetchWith return them. */
  trailers: string[][] = [];
  /** @hidden */ body: Uint8Array = new Uint8Array(0);

  constructor(
    /** 0, or one of the ERR numbers when there is no response. */
    readonly failure: i32,
  ) {}

  /** Why there is no response, or "". If the load fails with this message, the host replaces it by the cause. */
  get error(): string {
    return this.failure < 0 ? reason(this.failure) : "";
  }

  /** True for the statuses from 200 to 299. */
  get ok(): bool {
    return this.status >= 200 && this.status < 300;
  }

  /** The first header of that name, null when there is none. */
  header(name: string): string | null {
    return firstField(this.headers, name);
  }

  /** The first trailer of that name, such as grpc-status; null when there is none. */
  trailer(name: string): string | null {
    return firstField(this.trailers, name);
  }

  /** The body. It throws when there is no response, so that a failure is never taken for an empty body. */
  bytes(): Uint8Array {
    check("fetch", this.failure);
    return this.body;
  }

  /** The body as text; see bytes. */
  text(): string {
    return text(this.bytes());
  }
}

/** Reads a key of another namespace that the configuration allows, null when it does not exist. It throws on failure. */
export function get(namespace: string, key: Uint8Array): Uint8Array | null {
  const n = bytes(namespace);
  const handle = hostGet(n.dataStart, n.byteLength, key.dataStart, key.byteLength);
  if (handle == ERR_NOT_FOUND) return null;
  check(`get ${namespace}`, handle);
  return readAll(`get ${namespace}`, handle);
}

/** A parameter or a column value. */
export class SqlValue {
  constructor(
    /** One of the VALUE constants. */
    readonly kind: u32,
    /** The bytes of a bytea, and the exact text of any other type except an array. */
    readonly data: Uint8Array,
  ) {}

  /** A NULL parameter. */
  static null(): SqlValue {
    return new SqlValue(VALUE_NULL, new Uint8Array(0));
  }

  /** A parameter whose type PostgreSQL infers, like that of a quoted literal. */
  static text(value: string): SqlValue {
    return new SqlValue(VALUE_TEXT, bytes(value));
  }

  /** A bytea parameter with a copy of the bytes. */
  static bytes(value: Uint8Array): SqlValue {
    return new SqlValue(VALUE_BYTES, value.slice());
  }

  /** An array parameter, as for "id = any($1)". */
  static array(elements: SqlValue[]): SqlValue {
    return new SqlValue(VALUE_ARRAY, encode(elements));
  }

  get isNull(): bool {
    return this.kind == VALUE_NULL;
  }

  toString(): string {
    return text(this.data);
  }

  /** The elements of an array; empty for any other value. */
  elements(): SqlValue[] {
    return this.kind == VALUE_ARRAY ? decode(this.data) : [];
  }
}

/** Why a query failed. */
export class QueryError {
  constructor(
    /** The SQLSTATE. */
    readonly code: string,
    readonly message: string,
    /** True if a retry may succeed. */
    readonly temporary: bool,
  ) {}
}

/** The result of a query. Reading a failed one throws, so that a failure is never taken for no rows. */
export class Table {
  /** @hidden */
  constructor(private values: SqlValue[]) {}

  /** Null if the query succeeded. */
  get error(): QueryError | null {
    const first = this.values[0];
    if (first.kind == VALUE_ARRAY) return null;
    const line = first.toString();
    const space = line.indexOf(" ");
    return new QueryError(line.substring(0, space), line.substring(space + 1), first.kind == VALUE_RETRY);
  }

  columns(): string[] {
    this.check();
    return this.values[0].elements().map<string>((name: SqlValue) => name.toString());
  }

  rows(): SqlValue[][] {
    this.check();
    return this.values.slice(1).map<SqlValue[]>((row: SqlValue) => row.elements());
  }

  private check(): void {
    const error = this.error;
    if (error) throw new Error(error.message);
  }
}

/** Runs one read-only statement on a database in loader.allow.databases. */
export function query(database: string, sql: string, params: SqlValue[] = []): Table {
  const d = bytes(database);
  const s = bytes(sql);
  const p = encode(params);
  const handle = hostQuery(d.dataStart, d.byteLength, s.dataStart, s.byteLength, p.dataStart, p.byteLength);
  check("query", handle);
  return new Table(decode(readAll("query", handle)));
}

// A SQL value is encoded as u8 kind, u32 size, data.
function encode(values: SqlValue[]): Uint8Array {
  let size = 0;
  for (let i = 0; i < values.length; i++) size += VALUE_HEADER + values[i].data.byteLength;
  const out = new Uint8Array(size);
  for (let i = 0, at = 0; i < values.length; i++) {
    const data = values[i].data;
    out[at] = <u8>values[i].kind;
    store<u32>(out.dataStart + at, data.byteLength, 1);
    out.set(data, at + VALUE_HEADER);
    at += VALUE_HEADER + data.byteLength;
  }
  return out;
}

function decode(b: Uint8Array): SqlValue[] {
  const values = new Array<SqlValue>();
  for (let at = 0; at < b.byteLength; ) {
    const start = at + <i32>VALUE_HEADER;
    const end = start + load<i32>(b.dataStart + at, 1);
    values.push(new SqlValue(b[at], b.slice(start, end)));
    at = end;
  }
  return values;
}

function readAll(what: string, handle: i32): Uint8Array {
  let all = new Uint8Array(4096);
  let size = 0;
  for (;;) {
    const n = hostRead(handle, all.dataStart + size, all.byteLength - size);
    check(what, n);
    if (n == 0) break;
    size += n;
    if (size == all.byteLength) {
      const larger = new Uint8Array(2 * size);
      larger.set(all);
      all = larger;
    }
  }
  hostClose(handle);
  return all.slice(0, size);
}

// check throws for what a host function answers instead of a length.
function check(what: string, answer: i32): void {
  if (answer < 0) throw new Error(`${what} failed: ${reason(answer)}`);
}

function reason(failure: i32): string {
  switch (failure) {
    case ERR_NOT_FOUND:
      return "not found";
    case ERR_DENIED:
      return "not allowed by the namespace's configuration";
    case ERR_LIMIT:
      return "namespace limit exceeded";
    case ERR_DEADLINE:
      return "deadline exceeded";
    case ERR_BAD_ARGUMENT:
      return "bad argument";
    case ERR_RECURSION:
      return "recursive namespace read";
  }
  return "failed";
}
