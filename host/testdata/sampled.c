/* The Wasm loader of sample_test.go, which defines FAULT for each version. */
#include "cocache.h"

enum { NONE, REFACTORED, FIELD, TAGS, EXCEPTION };

void cocache_handle(const cocache_request *r, cocache_answer *a) {
  int affected = r->key.ptr[0] == 'x';
  if (FAULT == EXCEPTION && affected) __builtin_trap();
  uint8_t now[13];
  uint64_t ms = cocache_now_ms();
  for (int i = 12; i >= 0; i--, ms /= 10) now[i] = '0' + ms % 10;
  cocache_buffer out = {0};
  cocache_add(&out, cocache_text(FAULT == REFACTORED ? "{ \"at\": \"" : "{\"at\":\""));
  cocache_add(&out, cocache_slice(now, sizeof now));
  cocache_add(&out, cocache_text(FAULT == FIELD && affected ? "\",\"name\":null}" : "\",\"name\":\"Ada\"}"));
  cocache_value(a, out.ptr, out.len);
  if (FAULT != TAGS || !affected) cocache_tag(a, cocache_text("org"));
}
