/* The Wasm loader of sample_test.go, which defines VERSION. */
#include "cocache.h"

enum { ORIGINAL, REFACTORED, FAULTY };

void cocache_handle(const cocache_request *r, cocache_answer *a) {
  char fault = VERSION == FAULTY ? r->key.ptr[0] : 0;
  if (fault == 'e') __builtin_trap();
  uint8_t now[13];
  uint64_t ms = cocache_now_ms();
  for (int i = 12; i >= 0; i--, ms /= 10) now[i] = '0' + ms % 10;
  cocache_buffer out = {0};
  cocache_add(&out, cocache_text(VERSION == REFACTORED ? "{ \"at\": \"" : "{\"at\":\""));
  cocache_add(&out, cocache_slice(now, sizeof now));
  cocache_add(&out, cocache_text(fault == 'f' ? "\",\"name\":null}" : "\",\"name\":\"Ada\"}"));
  cocache_value(a, out.ptr, out.len);
  if (fault != 't') cocache_tag(a, cocache_text("org"));
}
