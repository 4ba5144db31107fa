// The loader for the PROJECT_NAME namespace.
import type { Context, Loader } from "./cocache"

export default {
  // Returns the value of a key. A real loader would query its origin with fetch.
  load(key: string, ctx: Context) {
    if (key === "hello") return ctx.value("world", { ttl: "1h" })
    return null // the key does not exist
  },
} satisfies Loader
