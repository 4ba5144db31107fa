/*
 * cocache SDK 0.9.0: a Wasm loader in one C or C++ function, ABI version 1.
 *
 * Include it in one source file and define cocache_handle. It needs no C library, and
 * also works with wasi-libc.
 *
 * Define COCACHE_BATCH before the include to also accept batches, which are loaded key by key.
 *
 * Memory from cocache_new lives until the call ends; there is no free. Static
 * variables live as long as the instance, of which there may be several. So does
 * memory from cocache_new in a constructor, which runs once per instance.
 *
 * No function keeps a pointer that you pass, so you can free or reuse its memory afterwards.
 * A cocache_bytes is only a view, like a string_view.
 */
#ifndef COCACHE_H
#define COCACHE_H

#include <stddef.h>
#include <stdint.h>

#if defined(__wasi__) && __STDC_HOSTED__
#define COCACHE_HAS_LIBC
#include <stdio.h>
#include <stdlib.h>
#endif

#ifdef __cplusplus
extern "C" {
#endif

#define COCACHE_IMPORT(name) __attribute__((import_module("cocache"), import_name(#name)))
#define COCACHE_EXPORT(name) __attribute__((export_name(#name)))

/* An int32_t result is a length or a handle, or one of the
 * COCACHE_ERR numbers. When a length is more than buf_size, nothing was written
 * or consumed: call again with a larger buffer. */

/* Written by `go generate ./sdk/abi` from the package of that name. */

/* Sizes, in bytes. */
#define COCACHE_REQUEST_HEADER 16u
#define COCACHE_REQUEST_RECORD 16u
#define COCACHE_RESPONSE_RECORD 24u
#define COCACHE_TLV_HEADER 8u
#define COCACHE_MAX_BATCH 1048576u

/* The kinds: one key, or several in one call. */
#define COCACHE_KIND_LOAD 0u
#define COCACHE_KIND_LOAD_ALL 1u

/* Flags of a request. */
#define COCACHE_FLAG_BACKGROUND 1u

/* Result statuses. */
#define COCACHE_STATUS_VALUE 0u
#define COCACHE_STATUS_ABSENT 1u
#define COCACHE_STATUS_RETRY 2u
#define COCACHE_STATUS_ERROR 3u
#define COCACHE_STATUS_NO_STORE 4u
#define COCACHE_STATUS_RESPONSE 16u
#define COCACHE_STATUS_RESPONSE_NO_STORE 17u

/* Special TTL values. Zero is an error; every other number is milliseconds. */
#define COCACHE_TTL_DEFAULT 4294967295u
#define COCACHE_TTL_FOREVER 4294967294u
#define COCACHE_TTL_MAX 4294967293u

/* Types of optional type-length-value (TLV) fields. The host skips unknown types. */
#define COCACHE_TLV_CONTENT_TYPE 1u
#define COCACHE_TLV_ERROR_CODE 2u
#define COCACHE_TLV_TAG 3u

/* Limits on the tags of one result. A result that exceeds them is served but not cached. */
#define COCACHE_MAX_ENTRY_TAGS 4096u
#define COCACHE_MAX_TAG_BYTES 256u
#define COCACHE_MAX_TAGS 64u

/* Kinds of SQL values. A value is its kind (1 byte), the size of its data (4 bytes) and the data. The data is text, except for null, bytes and arrays, whose data is a sequence of values. */
#define COCACHE_VALUE_NULL 0u
#define COCACHE_VALUE_TEXT 1u
#define COCACHE_VALUE_BYTES 2u
#define COCACHE_VALUE_ARRAY 3u
#define COCACHE_VALUE_BOOL 4u
#define COCACHE_VALUE_INTEGER 5u
#define COCACHE_VALUE_FLOAT 6u
#define COCACHE_VALUE_JSON 7u
#define COCACHE_VALUE_ERROR 8u
#define COCACHE_VALUE_RETRY 9u
#define COCACHE_VALUE_HEADER 5u

/* Error codes that host functions return. */
#define COCACHE_ERR_NOT_FOUND (-1)
#define COCACHE_ERR_DENIED (-2)
#define COCACHE_ERR_LIMIT (-3)
#define COCACHE_ERR_DEADLINE (-4)
#define COCACHE_ERR_BAD_ARGUMENT (-5)
#define COCACHE_ERR_FAILED (-6)
#define COCACHE_ERR_RECURSION (-7)

/* Levels of the host function log. */
#define COCACHE_LEVEL_DEBUG 0u
#define COCACHE_LEVEL_INFO 1u
#define COCACHE_LEVEL_WARN 2u
#define COCACHE_LEVEL_ERROR 3u

/* Writes one line to the namespace's log at the given level. */
COCACHE_IMPORT(log)
void cocache_log(uint32_t level, const void *line, uint32_t line_size);
/* Returns a value from loader.settings. */
COCACHE_IMPORT(setting)
int32_t cocache_setting(const void *name, uint32_t name_size, void *buf, uint32_t buf_size);
/* A secret that the configuration exposes to the loader. */
COCACHE_IMPORT(secret)
int32_t cocache_secret(const void *name, uint32_t name_size, void *buf, uint32_t buf_size);
/* Returns a request header that the route lists in loader-headers. The name is not case-sensitive. */
COCACHE_IMPORT(request_header)
int32_t cocache_request_header(const void *name, uint32_t name_size, void *buf, uint32_t buf_size);
/* The time, in milliseconds since 1970. */
COCACHE_IMPORT(now_ms)
uint64_t cocache_now_ms(void);
/* Fills all of buf with random bytes and returns 0. */
COCACHE_IMPORT(random)
int32_t cocache_random(void *buf, uint32_t buf_size);
/* Returns the load's W3C traceparent header. */
COCACHE_IMPORT(traceparent)
int32_t cocache_traceparent(void *buf, uint32_t buf_size);
/* Starts the HTTP request `METHOD URL\n`, lines of `name: value\n`, `\n`, body, and returns a handle without waiting. */
COCACHE_IMPORT(fetch)
int32_t cocache_fetch(const void *request, uint32_t request_size);
/* Like fetch, with lines of `name: value\n` as options: timeout-ms (0 for none), redirect (follow, manual or error), and a via for each earlier URL if the module follows a redirect itself. An unknown option is refused. */
COCACHE_IMPORT(fetch_with)
int32_t cocache_fetch_with(const void *request, uint32_t request_size, const void *options, uint32_t options_size);
/* Reads a key of another namespace and returns a handle. */
COCACHE_IMPORT(get)
int32_t cocache_get(const void *ns, uint32_t ns_size, const void *key, uint32_t key_size);
/* Runs a SQL query with a sequence of values as parameters, and returns a handle. Reading it gives an array of column names and an array per row, or one error value. */
COCACHE_IMPORT(query)
int32_t cocache_query(const void *database, uint32_t database_size, const void *sql, uint32_t sql_size, const void *params, uint32_t params_size);
/* Waits for a fetch: `STATUS URL\n`, lines of `name: value\n`. For a get, the lines are ttl and version. */
COCACHE_IMPORT(info)
int32_t cocache_info(int32_t handle, void *buf, uint32_t buf_size);
/* Waits for a fetch, and returns its trailers as lines of `name: value\n`. */
COCACHE_IMPORT(trailers)
int32_t cocache_trailers(int32_t handle, void *buf, uint32_t buf_size);
/* Waits for a fetch, and returns the lines status-text, proto and uncompressed (true or false) as `name: value\n`. Skip other names. */
COCACHE_IMPORT(details)
int32_t cocache_details(int32_t handle, void *buf, uint32_t buf_size);
/* Reads the next bytes of a body or value and returns their count, or 0 at the end. */
COCACHE_IMPORT(read)
int32_t cocache_read(int32_t handle, void *buf, uint32_t buf_size);
/* Closes a handle. All handles are closed when the call ends. */
COCACHE_IMPORT(close)
int32_t cocache_close(int32_t handle);

/* End of what is written. */

typedef struct {
  const uint8_t *ptr;
  uint32_t len;
} cocache_bytes;

typedef struct {
  uint8_t *ptr;
  uint32_t len, cap;
} cocache_buffer;

typedef struct {
  cocache_bytes key;
  uint64_t previous_version; /* of the value that is being replaced, 0 when not known */
  uint64_t deadline;         /* when the host ends the call, in milliseconds since 1970 */
  uint8_t background;        /* no reader waits */
  uint8_t batch;             /* one key of several */
} cocache_request;

/* The result of a load, initially an empty value. It is read after cocache_handle returns, so
 * assign bytes through cocache_copy: answer->content_type = cocache_copy(cocache_text(type)). */
typedef struct {
  uint32_t status; /* one of the COCACHE_STATUS numbers */
  uint32_t ttl_ms; /* milliseconds or a COCACHE_TTL word; 0 is an error. A negative number wraps around, so compute it with cocache_ttl. */
  uint64_t version;
  cocache_bytes body;
  cocache_bytes content_type; /* of a raw value; may be empty */
  cocache_bytes code;         /* of an error; may be empty */
  cocache_buffer tags;        /* written by cocache_tag */
} cocache_answer;

/* The loader. The author defines it. */
void cocache_handle(const cocache_request *request, cocache_answer *answer);

/* cocache_new allocates len bytes that are valid until the call ends, or returns NULL.
 * cocache_release frees what the previous call allocated, but not what constructors did. */
#ifdef COCACHE_HAS_LIBC
/* The C library owns the heap. Each block starts with a pointer to the previous one. */
static void *cocache_blocks;
static int cocache_started;

static inline void *cocache_new(uint32_t len) {
  void **block = len < 0x7FFFFFFF ? (void **)malloc(len + 8) : NULL;
  if (!block) return NULL;
  *block = cocache_blocks;
  cocache_blocks = block;
  return (uint8_t *)block + 8;
}

static inline void cocache_release(void) {
  for (void *block = cocache_started ? cocache_blocks : NULL, *next; block; block = next) {
    next = *(void **)block;
    free(block);
  }
  cocache_blocks = NULL;
  cocache_started = 1;
}
#else
/* Everything from cocache_top on is free, and each call starts at cocache_floor. */
extern uint8_t __heap_base;
static uint8_t *cocache_top = &__heap_base, *cocache_floor;

static inline void cocache_release(void) {
  if (!cocache_floor) cocache_floor = cocache_top;
  cocache_top = cocache_floor;
}

static inline void *cocache_new(uint32_t len) {
  uint64_t begin = ((uint64_t)(uintptr_t)cocache_top + 7) & ~(uint64_t)7;
  uint64_t end = (begin + len + 7) & ~(uint64_t)7;
  uint64_t have = (uint64_t)__builtin_wasm_memory_size(0) << 16;
  if (end >= 0xFFFFFFFFu) return NULL;
  if (end > have && __builtin_wasm_memory_grow(0, (size_t)((end - have + 0xFFFF) >> 16)) == (size_t)-1) return NULL;
  cocache_top = (uint8_t *)(uintptr_t)end;
  return (void *)(uintptr_t)begin;
}
#endif

/* cocache_room reserves space for more bytes, or returns 0 if memory is exhausted. */
static inline int cocache_room(cocache_buffer *b, uint64_t more) {
  uint64_t need = b->len + more;
  if (need <= b->cap) return 1;
  if (need > 0x7FFFFFFF) return 0;
#ifndef COCACHE_HAS_LIBC
  if (b->ptr && b->ptr + b->cap == cocache_top) { /* the most recent allocation grows in place */
    uint32_t step = (uint32_t)(need - b->cap + 7) & ~7u;
    if (!cocache_new(step)) return 0;
    b->cap += step;
    return 1;
  }
#endif
  uint32_t cap = b->cap < need / 2 ? (uint32_t)need : (uint32_t)need + b->cap;
  cap = (cap + 7) & ~7u;
  uint8_t *ptr = (uint8_t *)cocache_new(cap);
  if (!ptr) return 0;
  if (b->len) __builtin_memcpy(ptr, b->ptr, b->len);
  b->ptr = ptr;
  b->cap = cap;
  return 1;
}

static inline uint32_t cocache_len(const char *text) {
  uint32_t n = 0;
  while (text[n]) n++;
  return n;
}

static inline cocache_bytes cocache_slice(const void *ptr, uint32_t len) {
  cocache_bytes b = {(const uint8_t *)ptr, len};
  return b;
}

static inline cocache_bytes cocache_text(const char *text) { return cocache_slice(text, cocache_len(text)); }

/* cocache_add appends bytes to a buffer that starts zeroed. It traps if memory is exhausted. */
static inline void cocache_add(cocache_buffer *b, cocache_bytes more) {
  if (!cocache_room(b, more.len)) __builtin_trap();
  if (more.len) __builtin_memcpy(b->ptr + b->len, more.ptr, more.len);
  b->len += more.len;
}

/* cocache_copy returns a copy that lives until the call ends. It traps if memory is exhausted. */
static inline cocache_bytes cocache_copy(cocache_bytes bytes) {
  cocache_buffer copy = {0, 0, 0};
  cocache_add(&copy, bytes);
  return bytes.len ? cocache_slice(copy.ptr, copy.len) : cocache_text("");
}

/* cocache_get_setting returns a value from loader.settings, which is empty if it is not set. */
static inline cocache_bytes cocache_get_setting(const char *name) {
  int32_t size = cocache_setting(name, cocache_len(name), NULL, 0);
  if (size <= 0) return cocache_text("");
  void *text = cocache_new((uint32_t)size);
  if (!text) __builtin_trap();
  cocache_setting(name, cocache_len(name), text, (uint32_t)size);
  return cocache_slice(text, (uint32_t)size);
}

/* The frame that the host will read, and the answer that becomes its next record. */
static cocache_buffer cocache_out;
static const cocache_answer *cocache_out_answer;

/* cocache_put_body allows the body to start at or after p, in the same memory. Programs without a
 * C library may have no memmove. */
static inline uint8_t *cocache_put_body(uint8_t *p, cocache_bytes body) {
  uintptr_t distance = (uintptr_t)body.ptr - (uintptr_t)p;
  if (distance < body.len) {
    for (uint32_t i = 0; distance && i < body.len; i++) p[i] = body.ptr[i];
  } else if (body.len) {
    __builtin_memcpy(p, body.ptr, body.len);
  }
  return p;
}

/* cocache_value answers with a copy of the bytes, which overwrites the answer's earlier value
 * and cocache_no_store. It traps if memory is exhausted. */
static inline void cocache_value(cocache_answer *a, const void *ptr, uint32_t len) {
  a->status = COCACHE_STATUS_VALUE;
  if (a != cocache_out_answer) {
    a->body = cocache_copy(cocache_slice(ptr, len));
    return;
  }
  /* The copy goes to its place in the frame, so it takes no further memory. The spare room is for tags. */
  uint64_t size = COCACHE_RESPONSE_RECORD + (uint64_t)len;
  if (!cocache_room(&cocache_out, size + len / 32) && !cocache_room(&cocache_out, size)) __builtin_trap();
  uint8_t *place = cocache_out.ptr + cocache_out.len + COCACHE_RESPONSE_RECORD;
  a->body = cocache_slice(cocache_put_body(place, cocache_slice(ptr, len)), len);
}

static inline void cocache_absent(cocache_answer *a) {
  a->status = COCACHE_STATUS_ABSENT;
  a->body.len = 0;
}

typedef struct {
  cocache_bytes name, value;
} cocache_header;

/* cocache_put_field copies a header's name or value. The host refuses a carriage return, so a
 * line feed cannot start another header. */
static inline uint8_t *cocache_put_field(uint8_t *p, cocache_bytes text, uint8_t end) {
  for (uint32_t i = 0; i < text.len; i++) *p++ = text.ptr[i] == '\n' ? '\r' : text.ptr[i];
  *p++ = end;
  return p;
}

/* cocache_respond answers with an HTTP status, count headers and a body, whatever the namespace's
 * codec is. It copies its arguments. */
static inline void cocache_respond(cocache_answer *a, uint32_t status, const cocache_header *headers, uint32_t count, cocache_bytes body) {
  uint64_t size = 5 + (uint64_t)body.len; /* three digits and two line feeds */
  for (uint32_t i = 0; i < count; i++) size += (uint64_t)headers[i].name.len + headers[i].value.len + 2;
  cocache_buffer message = {0, 0, 0};
  if (status > 999 || !cocache_room(&message, size)) __builtin_trap();
  uint8_t *p = message.ptr;
  for (uint32_t unit = 100; unit; unit /= 10) *p++ = (uint8_t)('0' + status / unit % 10);
  *p++ = '\n';
  for (uint32_t i = 0; i < count; i++) p = cocache_put_field(cocache_put_field(p, headers[i].name, ':'), headers[i].value, '\n');
  *p++ = '\n';
  __builtin_memcpy(p, body.ptr, body.len);
  a->status = COCACHE_STATUS_RESPONSE;
  a->body = cocache_slice(message.ptr, (uint32_t)size);
}

/* cocache_ttl sets a computed TTL, such as expires - cocache_now_ms(). The host refuses one that has elapsed. */
static inline void cocache_ttl(cocache_answer *a, int64_t ms) {
  a->ttl_ms = ms < 0 ? 0 : ms > COCACHE_TTL_MAX ? COCACHE_TTL_MAX : (uint32_t)ms;
}

/* cocache_no_store returns the value to waiting readers without caching it. Call it after cocache_value or
 * cocache_respond, which undo it. It has no effect on cocache_absent; give that a TTL of 1 ms instead. */
static inline void cocache_no_store(cocache_answer *a) {
  if (a->status == COCACHE_STATUS_VALUE) a->status = COCACHE_STATUS_NO_STORE;
  if (a->status == COCACHE_STATUS_RESPONSE) a->status = COCACHE_STATUS_RESPONSE_NO_STORE;
}

/* cocache_retry reports a temporary failure; after_ms is the minimum delay before another
 * try, 0 when that is not known. */
static inline void cocache_retry(cocache_answer *a, const char *message, uint32_t after_ms) {
  a->status = COCACHE_STATUS_RETRY;
  a->body = cocache_copy(cocache_text(message));
  a->ttl_ms = after_ms ? after_ms : COCACHE_TTL_DEFAULT;
}

/* cocache_error reports a failure; code is a short error code for clients, or "". */
static inline void cocache_error(cocache_answer *a, const char *code, const char *message) {
  a->status = COCACHE_STATUS_ERROR;
  a->body = cocache_copy(cocache_text(message));
  a->code = cocache_copy(cocache_text(code));
}

/* cocache_fail reports the COCACHE_ERR number of a host function. The host replaces these words by the cause. */
static inline void cocache_fail(cocache_answer *a, int32_t number) {
  const char *message = "failed";
  if (number == COCACHE_ERR_DENIED) message = "not allowed by the namespace's configuration";
  if (number == COCACHE_ERR_LIMIT) message = "namespace limit exceeded";
  if (number == COCACHE_ERR_DEADLINE) message = "deadline exceeded";
  if (number == COCACHE_ERR_BAD_ARGUMENT) message = "bad argument";
  if (number == COCACHE_ERR_RECURSION) message = "recursive namespace read";
  cocache_error(a, "", message);
}

/* cocache_is reports whether the bytes equal a C string. */
static inline int cocache_is(cocache_bytes b, const char *text) {
  if (b.len != cocache_len(text)) return 0;
  for (uint32_t i = 0; i < b.len; i++)
    if (b.ptr[i] != (uint8_t)text[i]) return 0;
  return 1;
}

/* cocache_read_all reads a handle to its end. It returns 0, or one of the
 * COCACHE_ERR numbers. */
static inline int32_t cocache_read_all(int32_t handle, cocache_bytes *all) {
  cocache_buffer b = {0, 0, 0};
  if (handle < 0) return handle;
  for (;;) {
    if (!cocache_room(&b, 4096)) return COCACHE_ERR_LIMIT;
    int32_t n = cocache_read(handle, b.ptr + b.len, b.cap - b.len);
    *all = cocache_slice(b.ptr, b.len);
    if (n <= 0) return n;
    b.len += (uint32_t)n;
  }
}

/* cocache_status waits for a fetch and returns its HTTP status, or one of the
 * COCACHE_ERR numbers. */
static inline int32_t cocache_status(int32_t handle) {
  int32_t status = 0, size = handle < 0 ? handle : cocache_info(handle, NULL, 0);
  if (size < 0) return size;
  uint8_t *head = (uint8_t *)cocache_new((uint32_t)size);
  if (!head) return COCACHE_ERR_LIMIT;
  cocache_info(handle, head, (uint32_t)size);
  for (; *head != ' '; head++) status = 10 * status + *head - '0';
  return status;
}

/* cocache_start_fetch is cocache_fetch with options. After timeout_ms, unless
 * that is 0, the request fails with COCACHE_ERR_DEADLINE and the load continues. redirect is "follow",
 * "manual" or "error". It traps if memory is exhausted. */
static inline int32_t cocache_start_fetch(const void *request, uint32_t size, uint32_t timeout_ms, const char *redirect) {
  cocache_buffer options = {0, 0, 0};
  uint8_t digits[10];
  for (int i = 9; i >= 0; i--, timeout_ms /= 10) digits[i] = (uint8_t)('0' + timeout_ms % 10);
  cocache_add(&options, cocache_text("timeout-ms: "));
  cocache_add(&options, cocache_slice(digits, sizeof digits));
  cocache_add(&options, cocache_text("\nredirect: "));
  cocache_add(&options, cocache_text(redirect));
  return cocache_fetch_with(request, size, options.ptr, options.len);
}

/* cocache_field waits for a fetch, and finds the first header or trailer with a name in any letter case.
 * Pass cocache_info or cocache_trailers as lines. It returns 0, COCACHE_ERR_NOT_FOUND or the fetch's error. */
static inline int32_t cocache_field(int32_t (*lines)(int32_t, void *, uint32_t), int32_t handle, const char *name,
                                    cocache_bytes *value) {
  int32_t size = handle < 0 ? handle : lines(handle, NULL, 0);
  if (size < 0) return size;
  uint8_t *text = (uint8_t *)cocache_new((uint32_t)size);
  if (!text) return COCACHE_ERR_LIMIT;
  lines(handle, text, (uint32_t)size);
  for (uint8_t *line = text, *end; line < text + size; line = end + 1) {
    for (end = line; *end != '\n';) end++;
    const char *rest = name;
    for (; *rest && line < end && (*line | 32) == (*rest | 32); line++) rest++;
    if (*rest || *line != ':') continue;
    *value = cocache_slice(line + 2, (uint32_t)(end - line - 2));
    return 0;
  }
  return COCACHE_ERR_NOT_FOUND;
}

/* From here on: frames. Bytes are copied one by one where they may not be
 * aligned; clang makes one load of four. */
static inline uint32_t cocache_get32(const uint8_t *p) {
  return p[0] | (uint32_t)p[1] << 8 | (uint32_t)p[2] << 16 | (uint32_t)p[3] << 24;
}

static inline uint64_t cocache_get64(const uint8_t *p) {
  return cocache_get32(p) | (uint64_t)cocache_get32(p + 4) << 32;
}

static inline uint8_t *cocache_put32(uint8_t *p, uint32_t v) {
  for (int i = 0; i < 4; i++) p[i] = (uint8_t)(v >> (8 * i));
  return p + 4;
}

static inline uint8_t *cocache_put_tlv(uint8_t *p, uint32_t type, cocache_bytes b) {
  if (b.len == 0) return p;
  p = cocache_put32(p, type);
  p = cocache_put32(p, b.len);
  __builtin_memcpy(p, b.ptr, b.len);
  return p + b.len;
}

static inline uint32_t cocache_tlv_size(cocache_bytes b) { return b.len ? COCACHE_TLV_HEADER + b.len : 0; }

/* cocache_tag adds a tag by which a value or an absent result can be invalidated. It copies
 * the tag, and traps if memory is exhausted, because the result must not be cached without it. */
static inline void cocache_tag(cocache_answer *a, cocache_bytes tag) {
  if (!cocache_room(&a->tags, (uint64_t)COCACHE_TLV_HEADER + tag.len)) __builtin_trap();
  uint8_t *p = cocache_put32(cocache_put32(a->tags.ptr + a->tags.len, COCACHE_TLV_TAG), tag.len);
  __builtin_memcpy(p, tag.ptr, tag.len);
  a->tags.len += COCACHE_TLV_HEADER + tag.len;
}

/* A parameter or a column value of a SQL query. The data holds the bytes of a bytea, the
 * elements of an array, and the exact text of any other type. */
typedef struct {
  uint32_t kind; /* one of the COCACHE_VALUE numbers */
  cocache_bytes data;
} cocache_sql_value;

/* cocache_param appends a parameter to a buffer that starts zeroed. PostgreSQL infers the type of
 * a COCACHE_VALUE_TEXT. The data of an array is another such buffer. It traps if memory is exhausted. */
static inline void cocache_param(cocache_buffer *params, uint32_t kind, const void *ptr, uint32_t len) {
  if (!cocache_room(params, (uint64_t)COCACHE_VALUE_HEADER + len)) __builtin_trap();
  uint8_t *p = params->ptr + params->len;
  *p = (uint8_t)kind;
  __builtin_memcpy(cocache_put32(p + 1, len), ptr, len);
  params->len += COCACHE_VALUE_HEADER + len;
}

/* cocache_next takes the next row from a result, the next column from a row's data, or the next
 * element from an array's data. It returns 0 at the end. */
static inline int cocache_next(cocache_bytes *values, cocache_sql_value *v) {
  if (values->len < COCACHE_VALUE_HEADER) return 0;
  v->kind = values->ptr[0];
  v->data = cocache_slice(values->ptr + COCACHE_VALUE_HEADER, cocache_get32(values->ptr + 1));
  values->ptr += COCACHE_VALUE_HEADER + v->data.len;
  values->len -= COCACHE_VALUE_HEADER + v->data.len;
  return 1;
}

/* The result of a query. Read both fields with cocache_next. */
typedef struct {
  cocache_bytes columns, rows;
} cocache_table;

/* cocache_select runs one read-only statement on a database in loader.allow.databases. If that
 * fails, it makes the answer a retry or an error, with the SQLSTATE as its code, and returns 0. */
static inline int cocache_select(cocache_answer *a, const char *database, const char *sql, cocache_buffer params,
                                 cocache_table *table) {
  cocache_sql_value first;
  int32_t handle = cocache_query(database, cocache_len(database), sql, cocache_len(sql), params.ptr, params.len);
  int32_t failure = cocache_read_all(handle, &table->rows);
  if (handle >= 0) cocache_close(handle);
  if (failure || !cocache_next(&table->rows, &first)) {
    cocache_error(a, "", "the query or its result is too large, or too many handles are open");
    return 0;
  }
  if (first.kind == COCACHE_VALUE_ARRAY) {
    table->columns = first.data;
    return 1;
  }
  uint32_t space = 0;
  while (first.data.ptr[space] != ' ') space++;
  a->status = first.kind == COCACHE_VALUE_RETRY ? COCACHE_STATUS_RETRY : COCACHE_STATUS_ERROR;
  a->code = cocache_slice(first.data.ptr, space);
  a->body = cocache_slice(first.data.ptr + space + 1, first.data.len - space - 1);
  return 0;
}

static inline int cocache_append(cocache_buffer *b, const cocache_answer *a) {
  uint64_t tlvs = (uint64_t)cocache_tlv_size(a->content_type) + cocache_tlv_size(a->code) + a->tags.len;
  uint64_t size = COCACHE_RESPONSE_RECORD + (uint64_t)a->body.len + tlvs;
  if (!cocache_room(b, size)) return 0;
  uint8_t *p = cocache_put32(b->ptr + b->len, a->status);
  p = cocache_put32(p, a->ttl_ms);
  p = cocache_put32(p, (uint32_t)a->version);
  p = cocache_put32(p, (uint32_t)(a->version >> 32));
  p = cocache_put32(p, a->body.len);
  p = cocache_put32(p, (uint32_t)tlvs);
  cocache_put_body(p, a->body);
  p = cocache_put_tlv(p + a->body.len, COCACHE_TLV_CONTENT_TYPE, a->content_type);
  p = cocache_put_tlv(p, COCACHE_TLV_ERROR_CODE, a->code);
  if (a->tags.len) __builtin_memcpy(p, a->tags.ptr, a->tags.len);
  b->len += (uint32_t)size;
  return 1;
}

/* cocache_answer_all answers every key of a request; 0 when memory ran out. The
 * host wrote the request, so its numbers are not doubted; fields that a newer
 * host adds are stepped over. */
static inline uint64_t cocache_answer_all(const uint8_t *frame) {
  cocache_buffer empty = {0, 0, 0};
  cocache_out = empty;
  cocache_request r;
  const uint8_t *record = frame + (frame[0] | (uint32_t)frame[1] << 8);
  r.batch = frame[2] == COCACHE_KIND_LOAD_ALL;
  r.background = frame[3] & COCACHE_FLAG_BACKGROUND;
  r.deadline = cocache_now_ms() + cocache_get32(frame + 4);
  for (uint32_t left = cocache_get32(frame + 8); left > 0; left--) {
    cocache_answer a;
    __builtin_memset(&a, 0, sizeof a);
    a.ttl_ms = COCACHE_TTL_DEFAULT;
    r.key = cocache_slice(record + COCACHE_REQUEST_RECORD, cocache_get32(record + 4));
    r.previous_version = cocache_get64(record + 8);
    cocache_out_answer = &a;
    cocache_handle(&r, &a);
#ifdef COCACHE_HAS_LIBC
    fflush(stdout); /* or an unfinished line would be logged for the next key */
#endif
    if (!cocache_append(&cocache_out, &a)) return 0;
    record += 4 + cocache_get32(record);
  }
  return (uint64_t)(uintptr_t)cocache_out.ptr << 32 | cocache_out.len;
}

COCACHE_EXPORT(cocache_abi_v1) void cocache_abi_v1(void) {}

/* With WASI, -mexec-model=reactor provides the initializer. */
#ifndef __wasi__
void __wasm_call_ctors(void);
COCACHE_EXPORT(_initialize) void cocache_initialize(void) { __wasm_call_ctors(); }
#endif

COCACHE_EXPORT(cocache_alloc) void *cocache_alloc(uint32_t size) {
  cocache_release();
  return cocache_new(size);
}

COCACHE_EXPORT(cocache_load) uint64_t cocache_load(const uint8_t *frame, uint32_t len) {
  (void)len;
  return cocache_answer_all(frame);
}

#ifdef COCACHE_BATCH
COCACHE_EXPORT(cocache_load_all) uint64_t cocache_load_all(const uint8_t *frame, uint32_t len) {
  (void)len;
  return cocache_answer_all(frame);
}
#endif

#ifdef __cplusplus
}
#endif

#endif
