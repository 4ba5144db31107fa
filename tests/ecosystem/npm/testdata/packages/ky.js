import ky from "ky"

export async function load(key, ctx) {
  const { base } = ctx.settings
  const posted = await ky.post(base, { fetch: ctx.fetch, json: { key } }).json()
  const failed = await ky(base + "/status/404").catch((e) => [e.name, e.response.status])
  const slow = await ky(base + "/hang", { timeout: 20 }).catch((e) => e.name)
  return [posted, failed, slow, await ky(base, { searchParams: { q: "a b" } }).json()]
}
