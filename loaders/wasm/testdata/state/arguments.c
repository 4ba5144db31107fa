/* Passes every argument in memory that is overwritten and freed after the call. The key's first letter picks the case. */
#define COCACHE_BATCH
#include "cocache.h"

static cocache_bytes lent[8];
static int lent_count;

static const char *lend(const char *text) {
  uint32_t size = cocache_len(text) + 1;
#ifdef COCACHE_HAS_LIBC
  char *copy = (char *)malloc(size);
#else
  char *copy = (char *)cocache_new(size);
#endif
  __builtin_memcpy(copy, text, size);
  lent[lent_count++] = cocache_slice(copy, size);
  return copy;
}

static void free_arguments(void) {
  while (lent_count > 0) {
    cocache_bytes argument = lent[--lent_count];
    for (uint32_t i = 0; i < argument.len; i++) ((volatile uint8_t *)argument.ptr)[i] = '#';
#ifdef COCACHE_HAS_LIBC
    free((void *)argument.ptr);
#endif
  }
}

#define BYTES(text) cocache_text(lend(text))
#define SIZED(text) lend(text), cocache_len(text)
#define CALL(call) ((call), free_arguments())

/* Returns the bodies of two requests to the setting origin, a header of one, and a key of another namespace. */
static void use_host(cocache_answer *a) {
  cocache_buffer request = {0, 0, 0}, out = {0, 0, 0};
  cocache_bytes origin, part;
  int32_t handles[3];
  CALL(cocache_log(COCACHE_LEVEL_INFO, SIZED("a line")));
  CALL(origin = cocache_get_setting(lend("origin")));
  CALL(cocache_add(&request, BYTES("POST ")));
  cocache_add(&request, origin);
  cocache_add(&request, cocache_slice("\n\nbody;", 8)); /* with the terminator */
  CALL(handles[0] = cocache_fetch(SIZED((const char *)request.ptr)));
  CALL(handles[1] = cocache_start_fetch(SIZED((const char *)request.ptr), 0, lend("manual")));
  CALL(handles[2] = cocache_get(SIZED("orgs"), SIZED("k")));
  int32_t failure;
  CALL(failure = cocache_field(cocache_info, handles[0], lend("x-answer"), &part));
  for (int i = 0; i < 3 && !failure; i++) {
    cocache_add(&out, part);
    failure = cocache_read_all(handles[i], &part);
  }
  cocache_add(&out, cocache_slice(part.ptr, 2));
  if (failure) cocache_fail(a, failure);
  else cocache_value(a, out.ptr, out.len);
}

/* With max-memory: 8MiB, there is room for this array and the response, but not for a third copy. */
static uint8_t large[3 << 20];

static void large_value(cocache_answer *a, uint32_t size) {
  for (uint8_t letter = 'a'; letter <= 'c'; letter++) {
    __builtin_memset(large, letter, size);
    cocache_value(a, large, size);
  }
  __builtin_memset(large, '#', size);
  CALL(cocache_tag(a, BYTES("tag")));
}

void cocache_handle(const cocache_request *request, cocache_answer *a) {
  cocache_answer other = *a;
  cocache_buffer params = {0, 0, 0};
  cocache_table table;
  switch (request->key.ptr[0]) {
  case 'v':
    CALL(cocache_value(a, SIZED("value")));
    CALL(a->content_type = cocache_copy(BYTES("text/plain")));
    CALL(cocache_tag(a, BYTES("tag")));
    break;
  case 'p': /* a part of the answer's own value */
    CALL(cocache_value(a, SIZED("a longer value")));
    cocache_value(a, a->body.ptr + 1, a->body.len - 1);
    a->body = cocache_slice(a->body.ptr + 1, a->body.len - 1);
    break;
  case 'o': /* an answer that the loader owns */
    CALL(cocache_value(&other, SIZED("other")));
    CALL(cocache_value(a, SIZED("first")));
    *a = other;
    break;
  case 'r': {
    cocache_header header = {BYTES("x-name"), BYTES("text")};
    CALL(cocache_respond(a, 418, &header, 1, BYTES("tea")));
    break;
  }
  case 'e': CALL(cocache_error(a, lend("E_CODE"), lend("no luck"))); break;
  case 't': CALL(cocache_retry(a, lend("try later"), 0)); break;
  case 'b':
    CALL(cocache_param(&params, COCACHE_VALUE_TEXT, SIZED("param")));
    cocache_value(a, params.ptr + COCACHE_VALUE_HEADER, params.len - COCACHE_VALUE_HEADER);
    break;
  case 'q': CALL(cocache_select(a, lend("main"), lend("select 1"), params, &table)); break;
  case 'h': use_host(a); break;
  case 'L': large_value(a, sizeof large); break;
  }
}
