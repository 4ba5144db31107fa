import { ofetch } from "ofetch"

export async function load(key, ctx) {
  const { base } = ctx.settings
  const posted = await ofetch("/users", { baseURL: base, method: "POST", body: { key }, query: { q: 1 }, timeout: 20000 })
  return [posted, await ofetch(base + "/status/503", { retry: 1, retryDelay: 1 }).catch((e) => e.message)]
}
