// @ts-check

/** @type {import("../../../../sdk/js/cocache").Loader} */
export default {
  // The key "a.1" has the tag "a".
  async load(key, ctx) {
    const response = await ctx.fetch(`${ctx.settings.origin}/${ctx.namespace}/${key}`)
    const tags = ["tagged", "gentle"].includes(ctx.namespace) ? [key.split(".")[0]] : []
    if (response.status === 429) return ctx.retry("throttled", { after: "5m" })
    if (response.status === 404) return ctx.absent({ tags })
    if (!response.ok) throw new Error(`origin returned ${response.status}`)
    return ctx.bytes(await response.text(), { tags, noStore: response.status === 203 })
  },
}
