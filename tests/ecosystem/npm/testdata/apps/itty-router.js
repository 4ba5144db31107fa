import { AutoRouter, json, text } from "itty-router"

export default AutoRouter()
  .get("/users/:id", (request, env) => {
    const user = { id: decodeURIComponent(request.params.id), page: request.query.page, greeting: env.GREETING, cookie: request.headers.get("cookie") }
    return json(user, { headers: { "cache-control": "s-maxage=60", "cache-tag": "users" } })
  })
  .get("/session", () => text("new session", { headers: { "set-cookie": `id=${crypto.randomUUID()}` } }))
