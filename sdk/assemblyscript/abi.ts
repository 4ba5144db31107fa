// The numbers that both sides agree on, and the host's functions as they are.
// @ts-nocheck: TypeScript, which editors use, allows no decorator on a function.

// Written by `go generate ./sdk/abi` from the package of that name.

// Sizes, in bytes.
export const REQUEST_HEADER: u32 = 16;
export const REQUEST_RECORD: u32 = 16;
export const RESPONSE_RECORD: u32 = 24;
export const TLV_HEADER: u32 = 8;
export const MAX_BATCH: u32 = 1048576;

// The kinds: one key, or several in one call.
export const KIND_LOAD: u32 = 0;
export const KIND_LOAD_ALL: u32 = 1;

// Flags of a request.
export const FLAG_BACKGROUND: u32 = 1;

// Result statuses.
export const STATUS_VALUE: u32 = 0;
export const STATUS_ABSENT: u32 = 1;
export const STATUS_RETRY: u32 = 2;
export const STATUS_ERROR: u32 = 3;
export const STATUS_NO_STORE: u32 = 4;
export const STATUS_RESPONSE: u32 = 16;
export const STATUS_RESPONSE_NO_STORE: u32 = 17;

// Special TTL values. Zero is an error; every other number is milliseconds.
export const TTL_DEFAULT: u32 = 4294967295;
export const TTL_FOREVER: u32 = 4294967294;
export const TTL_MAX: u32 = 4294967293;

// Types of optional type-length-value (TLV) fields. The host skips unknown types.
export const TLV_CONTENT_TYPE: u32 = 1;
export const TLV_ERROR_CODE: u32 = 2;
export const TLV_TAG: u32 = 3;

// Limits on the tags of one result. A result that exceeds them is served but not cached.
export const MAX_ENTRY_TAGS: u32 = 4096;
export const MAX_TAG_BYTES: u32 = 256;
export const MAX_TAGS: u32 = 64;

// Kinds of SQL values. A value is its kind (1 byte), the size of its data (4 bytes) and the data. The data is text, except for null, bytes and arrays, whose data is a sequence of values.
export const VALUE_NULL: u32 = 0;
export const VALUE_TEXT: u32 = 1;
export const VALUE_BYTES: u32 = 2;
export const VALUE_ARRAY: u32 = 3;
export const VALUE_BOOL: u32 = 4;
export const VALUE_INTEGER: u32 = 5;
export const VALUE_FLOAT: u32 = 6;
export const VALUE_JSON: u32 = 7;
export const VALUE_ERROR: u32 = 8;
export const VALUE_RETRY: u32 = 9;
export const VALUE_HEADER: u32 = 5;

// Error codes that host functions return.
export const ERR_NOT_FOUND: i32 = -1;
export const ERR_DENIED: i32 = -2;
export const ERR_LIMIT: i32 = -3;
export const ERR_DEADLINE: i32 = -4;
export const ERR_BAD_ARGUMENT: i32 = -5;
export const ERR_FAILED: i32 = -6;
export const ERR_RECURSION: i32 = -7;

// Levels of the host function log.
export const LEVEL_DEBUG: u32 = 0;
export const LEVEL_INFO: u32 = 1;
export const LEVEL_WARN: u32 = 2;
export const LEVEL_ERROR: u32 = 3;

/** Writes one line to the namespace's log at the given level. */
@external("cocache", "log")
export declare function hostLog(level: u32, line: usize, lineSize: u32): void;
/** Returns a value from loader.settings. */
@external("cocache", "setting")
export declare function hostSetting(name: usize, nameSize: u32, buf: usize, bufSize: u32): i32;
/** A secret that the configuration exposes to the loader. */
@external("cocache", "secret")
export declare function hostSecret(name: usize, nameSize: u32, buf: usize, bufSize: u32): i32;
/** Returns a request header that the route lists in loader-headers. The name is not case-sensitive. */
@external("cocache", "request_header")
export declare function hostRequestHeader(name: usize, nameSize: u32, buf: usize, bufSize: u32): i32;
/** The time, in milliseconds since 1970. */
@external("cocache", "now_ms")
export declare function hostNowMs(): i64;
/** Fills all of buf with random bytes and returns 0. */
@external("cocache", "random")
export declare function hostRandom(buf: usize, bufSize: u32): i32;
/** Returns the load's W3C traceparent header. */
@external("cocache", "traceparent")
export declare function hostTraceparent(buf: usize, bufSize: u32): i32;
/** Starts the HTTP request `METHOD URL\n`, lines of `name: value\n`, `\n`, body, and returns a handle without waiting. */
@external("cocache", "fetch")
export declare function hostFetch(request: usize, requestSize: u32): i32;
/** Like fetch, with lines of `name: value\n` as options: timeout-ms (0 for none), redirect (follow, manual or error), and a via for each earlier URL if the module follows a redirect itself. An unknown option is refused. */
@external("cocache", "fetch_with")
export declare function hostFetchWith(request: usize, requestSize: u32, options: usize, optionsSize: u32): i32;
/** Reads a key of another namespace and returns a handle. */
@external("cocache", "get")
export declare function hostGet(ns: usize, nsSize: u32, key: usize, keySize: u32): i32;
/** Runs a SQL query with a sequence of values as parameters, and returns a handle. Reading it gives an array of column names and an array per row, or one error value. */
@external("cocache", "query")
export declare function hostQuery(database: usize, databaseSize: u32, sql: usize, sqlSize: u32, params: usize, paramsSize: u32): i32;
/** Waits for a fetch: `STATUS URL\n`, lines of `name: value\n`. For a get, the lines are ttl and version. */
@external("cocache", "info")
export declare function hostInfo(handle: i32, buf: usize, bufSize: u32): i32;
/** Waits for a fetch, and returns its trailers as lines of `name: value\n`. */
@external("cocache", "trailers")
export declare function hostTrailers(handle: i32, buf: usize, bufSize: u32): i32;
/** Waits for a fetch, and returns the lines status-text, proto and uncompressed (true or false) as `name: value\n`. Skip other names. */
@external("cocache", "details")
export declare function hostDetails(handle: i32, buf: usize, bufSize: u32): i32;
/** Reads the next bytes of a body or value and returns their count, or 0 at the end. */
@external("cocache", "read")
export declare function hostRead(handle: i32, buf: usize, bufSize: u32): i32;
/** Closes a handle. All handles are closed when the call ends. */
@external("cocache", "close")
export declare function hostClose(handle: i32): i32;

// End of what is written.
