import type { Loader } from "./cocache"

export default {
  async load(key, ctx) {
    const response = await ctx.fetch(`${ctx.settings.api}/${encodeURIComponent(key)}`)
    return ctx.bytes(await response.text())
  },
} satisfies Loader
