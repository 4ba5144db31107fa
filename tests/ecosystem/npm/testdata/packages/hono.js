import { Hono } from "hono"

export async function load(key) {
  const app = new Hono().post("/users/:id", async (c) => c.json({ id: c.req.param("id"), form: await c.req.parseBody() }, 201))
  const response = await app.request("/users/7", { method: "POST", body: new URLSearchParams({ key }) })
  return [response.status, [...response.headers], await response.json()]
}
