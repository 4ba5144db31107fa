// The job as a fetch handler and as a load function. The key is the last segment of the path.
const keyOf = (request) => new URL(request.url).pathname.split("/").pop()
const headers = { "Content-Type": "application/json", "Cache-Control": "max-age=600" }

export const wrap = (origin) => {
  const load = async (key) => ({ item: await (await fetch(`${origin}/${key}`)).json(), key })
  return { load, fetch: async (request) => new Response(JSON.stringify(await load(keyOf(request))), { headers }) }
}

export const relay = (origin) => {
  const body = async (key) => (await fetch(`${origin}/${key}`)).arrayBuffer()
  return { load: async (key, ctx) => ctx.bytes(await body(key)), fetch: async (request) => new Response(await body(keyOf(request)), { headers }) }
}

// withMap gives a handler the cheapest cache that a Worker can have. Nothing expires or is invalidated.
export const withMap = (handler) => {
  const bodies = new Map()
  return async (request) => {
    let body = bodies.get(request.url)
    if (body === undefined) {
      body = await (await handler(request)).text()
      bodies.set(request.url, body)
    }
    return new Response(body, { headers })
  }
}
