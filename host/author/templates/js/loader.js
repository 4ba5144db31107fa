// The loader for the PROJECT_NAME namespace.
// @ts-check

/** @type {import("./cocache").Loader} */
export default {
  // Returns the value of a key. A real loader would query its origin with fetch.
  load(key, ctx) {
    if (key === "hello") return ctx.value("world", { ttl: "1h" })
    return null // the key does not exist
  },
}
