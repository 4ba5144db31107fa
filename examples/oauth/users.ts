import type { Context } from "../../sdk/js/cocache"

export async function load(key: string, ctx: Context) {
  const response = await fetch(`${ctx.settings.api}/users/${encodeURIComponent(key)}`, {
    headers: { authorization: "Bearer {{secret:token}}" }, // the service gets and renews the token
  })
  if (response.status === 404) return null
  if (!response.ok) throw new Error(`the API returned ${response.status}`)
  return response.json()
}
