import type { Context } from "../../sdk/js/cocache"

// With `state: pooled`, this variable outlives a call. It holds a promise, so that
// concurrent calls wait for the same token request.
let token: Promise<string> | undefined

async function requestToken(ctx: Context): Promise<string> {
  const response = await fetch(`${ctx.settings.api}/token`, {
    method: "POST",
    headers: { "content-type": "application/x-www-form-urlencoded" },
    body: `grant_type=client_credentials&client_id=${encodeURIComponent(ctx.settings.client ?? "")}&client_secret={{secret:client-secret}}`,
  })
  if (!response.ok) throw new Error(`the token endpoint returned ${response.status}`)
  return ((await response.json()) as { access_token: string }).access_token
}

async function fetchWithToken(url: string, ctx: Context): Promise<Response> {
  const used = (token ??= requestToken(ctx).catch((error: unknown) => {
    token = undefined // the next call tries again
    throw error
  }))
  const response = await fetch(url, { headers: { authorization: `Bearer ${await used}` } })
  // Discard an expired or revoked token, unless another call has replaced it already.
  if (response.status === 401 && token === used) token = undefined
  return response
}

export async function load(key: string, ctx: Context) {
  const url = `${ctx.settings.api}/users/${encodeURIComponent(key)}`
  let response = await fetchWithToken(url, ctx)
  if (response.status === 401) response = await fetchWithToken(url, ctx)
  if (response.status === 404) return null
  if (!response.ok) throw new Error(`the API returned ${response.status}`)
  return response.json()
}
