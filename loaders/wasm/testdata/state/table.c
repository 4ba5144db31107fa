/* Builds a table of 3 MiB for the key "table", and leaks a page for "leak". Returns how many calls it has served. */
#include "cocache.h"

static int has_table;
static unsigned char calls;

void cocache_handle(const cocache_request *ctx, cocache_answer *answer) {
  size_t pages = cocache_is(ctx->key, "leak") ? 1 : 0;
  if (cocache_is(ctx->key, "table") && !has_table++) pages = 48;
  if (cocache_is(ctx->key, "trap") || __builtin_wasm_memory_grow(0, pages) == (size_t)-1) __builtin_trap();
  calls++;
  cocache_value(answer, (const char *)&calls, 1);
}
