/* Fetches the key from the origin. The build defines ORIGIN as its URL. */
#include "cocache.h"

void cocache_handle(const cocache_request *ctx, cocache_answer *answer) {
  static const char prefix[] = "GET " ORIGIN "/";
  const uint32_t start = sizeof prefix - 1, size = start + ctx->key.len + 2;
  uint8_t *request = (uint8_t *)cocache_new(size);
  if (!request) __builtin_trap();
  __builtin_memcpy(request, prefix, start);
  __builtin_memcpy(request + start, ctx->key.ptr, ctx->key.len);
  __builtin_memcpy(request + size - 2, "\n\n", 2);

  cocache_bytes body;
  int32_t response = cocache_fetch(request, size);
  if (cocache_status(response) != 200 || cocache_read_all(response, &body) != 0) __builtin_trap();
  cocache_value(answer, body.ptr, body.len);
}
