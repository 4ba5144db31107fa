/* Keeps a table that grows fourfold with each call, so that no size warns of the next one. */
#include "cocache.h"

static size_t pages = 1;

void cocache_handle(const cocache_request *ctx, cocache_answer *answer) {
  pages = cocache_is(ctx->key, "huge") ? 1000 : 4 * pages;
  if (__builtin_wasm_memory_grow(0, pages) != (size_t)-1) cocache_value(answer, "1", 1);
  else if (cocache_is(ctx->key, "report")) cocache_error(answer, "", "no memory");
  else __builtin_trap();
}
