import { Hono } from "hono"
import { setCookie } from "hono/cookie"
import { etag } from "hono/etag"
import { logger } from "hono/logger"
import { secureHeaders } from "hono/secure-headers"

const app = new Hono().use(logger(), etag(), secureHeaders())

app.get("/users/:id", (c) => {
  c.executionCtx.waitUntil(Promise.resolve())
  const user = { id: c.req.param("id"), page: c.req.query("page"), greeting: c.env.GREETING, cookie: c.req.header("cookie") ?? null }
  return c.json(user, 200, { "cache-control": "s-maxage=60", "cache-tag": "users" })
})

app.get("/session", (c) => {
  setCookie(c, "id", crypto.randomUUID())
  return c.text("new session")
})

export default app
