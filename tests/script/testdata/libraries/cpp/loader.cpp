// Uses nlohmann/json and the C++ library. A native build prints the value of the key in its argument.
#include <cstdio>
#include <nlohmann/json.hpp>

static_assert(NLOHMANN_JSON_VERSION_MAJOR == 3 && NLOHMANN_JSON_VERSION_MINOR == 11 && NLOHMANN_JSON_VERSION_PATCH == 2,
              "the test pins nlohmann/json 3.11.2");

static std::string describe(const std::string &key) { return nlohmann::json::parse("[" + key + "]").dump(); }

#ifdef __wasm__
#include "cocache.h"

void cocache_handle(const cocache_request *ctx, cocache_answer *answer) {
  static std::string text;
  if (cocache_is(ctx->key, "overflow")) text = describe(std::string(50000, '[') + std::string(50000, ']')); // dump is recursive
  text = describe(std::string(ctx->key.ptr, ctx->key.ptr + ctx->key.len));
  cocache_value(answer, text.data(), text.size());
}
#else
int main(int, char **argv) { std::puts(describe(argv[1]).c_str()); }
#endif
