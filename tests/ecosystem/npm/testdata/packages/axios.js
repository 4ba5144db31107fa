import axios from "axios"

export async function load(key, ctx) {
  const { base } = ctx.settings
  const api = axios.create({ baseURL: base, timeout: 20000, headers: { "x-a": "1" } })
  const { status, data } = await api.post("/users", { key }, { params: { q: "a b" } })
  return [status, data, await api.get("/status/404").catch((e) => [e.code, e.response.status])]
}
