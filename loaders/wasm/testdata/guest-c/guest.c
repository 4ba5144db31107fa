/* The loader that the tests talk to, in C. See build.sh. */
#define COCACHE_BATCH
#include "cocache.h"

__attribute__((import_module("wasi_snapshot_preview1"), import_name("poll_oneoff")))
int32_t poll_oneoff(const void *in, void *out, uint32_t count, uint32_t *events);

/* after says whether key begins with prefix, and puts what follows in rest. */
static int after(cocache_bytes key, const char *prefix, cocache_bytes *rest) {
  uint32_t n = cocache_len(prefix);
  if (key.len < n || !cocache_is((cocache_bytes){key.ptr, n}, prefix)) return 0;
  *rest = (cocache_bytes){key.ptr + n, key.len - n};
  return 1;
}

static uint32_t number(cocache_bytes digits) {
  uint32_t n = 0;
  for (uint32_t i = 0; i < digits.len; i++) n = n * 10 + (digits.ptr[i] - '0');
  return n;
}

static void text(cocache_answer *a, const char *s) { cocache_value(a, s, cocache_len(s)); }

static void decimal(cocache_answer *a, uint64_t n) {
  static uint8_t digits[20];
  uint32_t i = sizeof digits;
  do digits[--i] = '0' + n % 10;
  while (n /= 10);
  cocache_value(a, digits + i, sizeof digits - i);
}

static void size(cocache_answer *a, uint32_t n) {
  uint8_t *p = cocache_new(n);
  if (!p) __builtin_trap();
  for (uint32_t i = 0; i < n; i++) p[i] = i % 251;
  cocache_value(a, p, n);
}

/* text_of answers what setting and secret have of that name. */
static void text_of(cocache_answer *a, int32_t (*find)(const void *, uint32_t, void *, uint32_t), cocache_bytes name) {
  int32_t n = find(name.ptr, name.len, NULL, 0);
  if (n < 0) return cocache_absent(a);
  uint8_t *buf = cocache_new(n);
  find(name.ptr, name.len, buf, n);
  cocache_value(a, buf, n);
}

static void sleep_ms(uint32_t ms) {
  static uint64_t subscription[6], event[4];
  uint32_t events;
  subscription[2] = 1; /* the monotonic clock */
  subscription[3] = (uint64_t)ms * 1000000;
  poll_oneoff(subscription, event, 1, &events);
}

static void read(cocache_answer *a, int32_t handle) {
  cocache_bytes all;
  int32_t failure = cocache_read_all(handle, &all);
  if (failure == COCACHE_ERR_NOT_FOUND) cocache_absent(a);
  else if (failure) cocache_fail(a, failure);
  else cocache_value(a, all.ptr, all.len);
}

/* request starts a fetch; the text is all but the URL. */
static int32_t request(const char *method, cocache_bytes url, const char *rest) {
  cocache_bytes parts[] = {cocache_text(method), url, cocache_text(rest)};
  uint32_t size = 0;
  for (int i = 0; i < 3; i++) size += parts[i].len;
  uint8_t *frame = cocache_new(size), *p = frame;
  for (int i = 0; i < 3; p += parts[i++].len) __builtin_memcpy(p, parts[i].ptr, parts[i].len);
  return cocache_fetch(frame, size);
}

/* post has two requests under way at once and answers what came of them. */
static void post(cocache_answer *a, cocache_bytes url) {
  int32_t handles[2];
  cocache_bytes body;
  uint8_t *out = cocache_new(200), *p = out;
  for (int i = 0; i < 2; i++) handles[i] = request("POST ", url, "\nX-Word: hello\n\nbody");
  for (int i = 0; i < 2; i++) {
    int32_t status = cocache_status(handles[i]);
    if (cocache_read_all(handles[i], &body) || body.len > 90) return cocache_error(a, "E_POST", "failed");
    for (int32_t d = 100; d > 0; d /= 10) *p++ = '0' + status / d % 10;
    *p++ = ' ';
    __builtin_memcpy(p, body.ptr, body.len);
    p += body.len;
    *p++ = '\n';
  }
  cocache_value(a, out, p - out);
}

static void traceparent(cocache_answer *a) {
  static uint8_t buf[55]; /* which its format fixes */
  int32_t n = cocache_traceparent(buf, sizeof buf);
  if (n < 0) cocache_absent(a);
  else cocache_value(a, buf, n);
}

static void header(cocache_answer *a) {
  static uint8_t buf[64];
  int32_t n = cocache_request_header("X-User", 6, buf, sizeof buf);
  if (n < 0 || n > (int32_t)sizeof buf) cocache_absent(a);
  else cocache_value(a, buf, n);
}

static void random(cocache_answer *a) {
  static uint8_t buf[16];
  cocache_random(buf, sizeof buf);
  cocache_value(a, buf, sizeof buf);
}

__attribute__((noinline)) static void spin(void) {
  for (volatile int i = 0;; i++) {}
}

__attribute__((noinline)) static void crash(void) { __builtin_trap(); }

/* tags adds the tags of a comma-separated list. */
static void tags(cocache_answer *a, cocache_bytes list) {
  for (uint32_t start = 0, i = 0; i <= list.len; i++) {
    if (i < list.len && list.ptr[i] != ',') continue;
    cocache_tag(a, (cocache_bytes){list.ptr + start, i - start});
    start = i + 1;
  }
}

static void append(cocache_buffer *out, cocache_bytes b) {
  if (!cocache_room(out, b.len)) __builtin_trap();
  __builtin_memcpy(out->ptr + out->len, b.ptr, b.len);
  out->len += b.len;
}

static void show(cocache_buffer *out, cocache_sql_value v) {
  uint8_t kind = '0' + v.kind;
  append(out, (cocache_bytes){&kind, 1});
  append(out, cocache_text("("));
  if (v.kind != COCACHE_VALUE_ARRAY) append(out, v.data);
  else for (cocache_sql_value element; cocache_next(&v.data, &element);) show(out, element);
  append(out, cocache_text(")"));
}

static void query(cocache_answer *a, cocache_bytes sql) {
  cocache_buffer statement = {0}, params = {0}, array = {0}, out = {0};
  cocache_table table;
  cocache_sql_value v;
  append(&statement, sql);
  append(&statement, (cocache_bytes){(const uint8_t *)"", 1});
  cocache_param(&array, COCACHE_VALUE_TEXT, "a\"b", 3);
  cocache_param(&array, COCACHE_VALUE_NULL, NULL, 0);
  cocache_param(&params, COCACHE_VALUE_TEXT, "7", 1);
  cocache_param(&params, COCACHE_VALUE_NULL, NULL, 0);
  cocache_param(&params, COCACHE_VALUE_BYTES, "\0\xff", 2);
  cocache_param(&params, COCACHE_VALUE_ARRAY, array.ptr, array.len);
  if (!cocache_select(a, "main", (const char *)statement.ptr, params, &table)) return;
  while (cocache_next(&table.columns, &v)) append(&out, v.data), append(&out, cocache_text(" "));
  while (cocache_next(&table.rows, &v)) show(&out, v);
  cocache_value(a, out.ptr, out.len);
}

static void fetch_with(cocache_answer *a, cocache_bytes url, uint32_t timeout_ms, const char *redirect) {
  cocache_buffer frame = {0}, out = {0};
  cocache_bytes location = {0};
  cocache_add(&frame, cocache_text("GET "));
  cocache_add(&frame, url);
  cocache_add(&frame, cocache_text("\n\n"));
  int32_t handle = cocache_start_fetch(frame.ptr, frame.len, timeout_ms, redirect);
  int32_t status = cocache_status(handle);
  if (status == COCACHE_ERR_DEADLINE) return text(a, "fallback");
  if (status < 0) return cocache_fail(a, status);
  cocache_field(cocache_info, handle, "location", &location);
  decimal(a, status);
  cocache_add(&out, a->body);
  cocache_add(&out, cocache_text(" "));
  cocache_add(&out, location);
  cocache_value(a, out.ptr, out.len);
}

/* The first byte of rest names the service, and the URL follows. */
static void call_grpc(cocache_answer *a, cocache_bytes rest) {
  const uint8_t message[] = {0, 0, 0, 0, 3, 0x0a, 1, rest.ptr[0]};
  cocache_buffer frame = {0}, out = {0};
  cocache_bytes status, body;
  cocache_add(&frame, cocache_text("POST "));
  cocache_add(&frame, cocache_slice(rest.ptr + 1, rest.len - 1));
  cocache_add(&frame, cocache_text("\ncontent-type: application/grpc\nte: trailers\n\n"));
  cocache_add(&frame, cocache_slice(message, sizeof message));
  int32_t handle = cocache_fetch(frame.ptr, frame.len);
  int32_t failure = cocache_field(cocache_trailers, handle, "grpc-status", &status);
  if (failure || (failure = cocache_read_all(handle, &body))) return cocache_fail(a, failure);
  cocache_add(&out, status);
  cocache_add(&out, cocache_text(" "));
  cocache_add(&out, body);
  cocache_value(a, out.ptr, out.len);
}

static int with_rest(const cocache_request *r, cocache_answer *a) {
  cocache_bytes rest;
  if (after(r->key, "echo/", &rest)) cocache_value(a, rest.ptr, rest.len);
  else if (after(r->key, "tags/", &rest)) text(a, "x"), tags(a, rest);
  else if (after(r->key, "absent-tags/", &rest)) cocache_absent(a), tags(a, rest);
  else if (after(r->key, "query/", &rest)) query(a, rest);
  else if (after(r->key, "size/", &rest)) size(a, number(rest));
  else if (after(r->key, "setting/", &rest)) text_of(a, cocache_setting, rest);
  else if (after(r->key, "fetch/", &rest)) read(a, request("GET ", rest, "\n\n"));
  else if (after(r->key, "post/", &rest)) post(a, rest);
  else if (after(r->key, "impatient/", &rest)) fetch_with(a, rest, 200, "follow");
  else if (after(r->key, "follow/", &rest)) fetch_with(a, rest, 0, "follow");
  else if (after(r->key, "manual/", &rest)) fetch_with(a, rest, 0, "manual");
  else if (after(r->key, "error/", &rest)) fetch_with(a, rest, 0, "error");
  else if (after(r->key, "grpc/", &rest)) call_grpc(a, rest);
  else if (after(r->key, "get/", &rest)) read(a, cocache_get("orgs", 4, rest.ptr, rest.len));
  else if (after(r->key, "secret/", &rest)) text_of(a, cocache_secret, rest);
  else if (after(r->key, "sleep/", &rest)) sleep_ms(number(rest)), text(a, "slept");
  else if (after(r->key, "log/", &rest)) cocache_log(COCACHE_LEVEL_INFO, rest.ptr, rest.len), text(a, "ok");
  else return 0;
  return 1;
}

void cocache_handle(const cocache_request *r, cocache_answer *a) {
  cocache_bytes key = r->key;
  if (with_rest(r, a)) return;
  text(a, "x");
  if (cocache_is(key, "empty")) a->body.len = 0;
  else if (cocache_is(key, "absent")) cocache_absent(a);
  else if (cocache_is(key, "absent-ttl")) cocache_absent(a), a->ttl_ms = 7000;
  else if (r->batch && cocache_is(key, "leave-out")) cocache_absent(a);
  else if (cocache_is(key, "retry")) cocache_retry(a, "try later", 3000);
  else if (cocache_is(key, "error")) cocache_error(a, "E_LUCK", "no such luck");
  else if (cocache_is(key, "ttl")) cocache_ttl(a, 300000);
  else if (cocache_is(key, "ttl-forever")) a->ttl_ms = COCACHE_TTL_FOREVER;
  else if (cocache_is(key, "ttl-zero")) a->ttl_ms = 0;
  else if (cocache_is(key, "ttl-past")) cocache_ttl(a, r->deadline - 86400000 - cocache_now_ms());
  else if (cocache_is(key, "ttl-long")) cocache_ttl(a, COCACHE_TTL_DEFAULT);
  else if (cocache_is(key, "version")) a->version = ~(uint64_t)0;
  else if (cocache_is(key, "no-store")) cocache_no_store(a);
  else if (cocache_is(key, "background")) text(a, r->background ? "true" : "false");
  else if (cocache_is(key, "previous")) decimal(a, r->previous_version);
  else if (cocache_is(key, "deadline")) decimal(a, r->deadline);
  else if (cocache_is(key, "header")) header(a);
  else if (cocache_is(key, "traceparent")) traceparent(a);
  else if (cocache_is(key, "random")) random(a);
  else if (cocache_is(key, "spin")) spin();
  else if (cocache_is(key, "crash")) crash();
  else if (cocache_is(key, "nonsense")) a->status = 9;
  else if (cocache_is(key, "type")) a->content_type = cocache_text("image/png");
  else if (key.len > 8 && cocache_is((cocache_bytes){key.ptr, 8}, "respond/")) {
    cocache_header headers[] = {{cocache_text("x-word"), {key.ptr + 8, key.len - 8}}, {cocache_text("connection"), cocache_text("close")}};
    cocache_respond(a, 418, headers, 2, cocache_text("tea\n\npot"));
    if (cocache_is(key, "respond/once")) cocache_no_store(a);
  } else cocache_error(a, "", "no such key");
}
