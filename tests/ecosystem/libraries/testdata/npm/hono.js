//case:ci
//case:key /users/ada
//case:key /users/zo%C3%AB

import { Hono } from "hono"
import { contextStorage, getContext } from "hono/context-storage"

async function describeUser() {
  const response = await fetch(`${getContext().env.origin}/files/items.json`)
  const items = await response.json()
  await new Promise((resolve) => setTimeout(resolve, 1))
  return { user: getContext().var.user, items: items.length }
}

const app = new Hono()
app.use(contextStorage())
app.get("/users/:name", async (c) => {
  c.set("user", c.req.param("name"))
  return c.json(await describeUser())
})

export default app
