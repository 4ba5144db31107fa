// @ts-check

/** @type {import("../../../../sdk/js/cocache").Loader} */
export default {
  async load(key, ctx) {
    if (key === "throw") throw new Error("requested failure")
    if (key === "oversized") return "x".repeat(10000)
    const response = await ctx.fetch(`${ctx.settings.origin}/${key}`)
    if (response.status === 404) return null
    return ctx.bytes(await response.text(), ctx.namespace === "versioned-cache" ? { version: 5 } : {})
  },
}
