/* Returns how often its constructor has run, from a table that the constructor allocates. */
#include "cocache.h"

static volatile int runs;
static char *table;

__attribute__((constructor)) static void build_table(void) {
#ifdef COCACHE_HAS_LIBC
  table = (char *)malloc(10);
#else
  table = (char *)cocache_new(10);
#endif
  for (int i = 0; i < 10; i++) table[i] = (char)('0' + i);
  runs = runs + 1;
}

void cocache_handle(const cocache_request *ctx, cocache_answer *answer) {
  (void)ctx;
  __builtin_memset(cocache_new(1 << 20), 'x', 1 << 20); /* must be freed, and must not overlap the table */
  cocache_value(answer, table + runs, 1);
}
