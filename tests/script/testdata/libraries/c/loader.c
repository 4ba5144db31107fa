/* Uses xxHash and the C library. A native build prints the value of the key in its argument. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#define XXH_INLINE_ALL
#define XXH_NO_XXH3
#include <xxhash.h>

_Static_assert(XXH_VERSION_NUMBER == 801, "the test pins xxHash 0.8.1");

static const char *describe(const char *key) {
  static _Thread_local char text[100];
  errno = 0;
  long long number = strtoll(key, NULL, 10);
  snprintf(text, sizeof text, "%lld, out of range %d, hash %016llx", number, errno == ERANGE, (unsigned long long)XXH64(key, strlen(key), 0));
  return text;
}

#ifdef __wasm__
#include "cocache.h"

/* Each frame is larger than the linker's default stack. */
static int recurse(int depth) {
  volatile char frame[72 * 1024];
  for (size_t i = 0; i < sizeof frame; i++) frame[i] = '9';
  return depth == 0 ? 0 : recurse(depth - 1) + frame[depth];
}

void cocache_handle(const cocache_request *ctx, cocache_answer *answer) {
  if (cocache_is(ctx->key, "overflow")) recurse(100);
  char *key = strndup((const char *)ctx->key.ptr, ctx->key.len);
  const char *text = describe(key);
  free(key);
  cocache_value(answer, text, strlen(text));
}
#else
int main(int argc, char **argv) { puts(describe(argv[1])); }
#endif
