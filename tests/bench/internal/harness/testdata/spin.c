/* Computes until the host stops it. */
#include "cocache.h"

void cocache_handle(const cocache_request *ctx, cocache_answer *answer) {
  for (volatile uint32_t i = 0;; i++) {
  }
}
