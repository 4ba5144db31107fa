import { Redis } from "@upstash/redis/cloudflare"

export async function load(key, ctx) {
  const { base } = ctx.settings
  return new Redis({ url: base + "/wrap/result", token: "test", responseEncoding: false, enableAutoPipelining: false }).get(key)
}
