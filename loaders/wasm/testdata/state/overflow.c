/* Overflows its stack for the key "deep", or in a constructor or main if a macro says so. Other keys just trap. */
static int recurse(int depth) {
  volatile char frame[200];
  frame[0] = (char)depth;
  return depth == 0 ? 0 : recurse(depth - 1) + frame[0];
}

#ifdef COMMAND
int main(void) { return recurse(10000); }
#else
#include "cocache.h"

#ifdef CONSTRUCTOR
__attribute__((constructor)) static void start(void) { recurse(10000); }
#endif

void cocache_handle(const cocache_request *ctx, cocache_answer *answer) {
  (void)answer;
  if (cocache_is(ctx->key, "deep")) recurse(10000);
  *(volatile char *)-1 = 0;
}
#endif
