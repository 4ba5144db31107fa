import { request } from "@octokit/request"

export async function load(key, ctx) {
  const { base } = ctx.settings
  const { status, data, headers } = await request("GET /repos/a", { baseUrl: base, request: { fetch: ctx.fetch } })
  return [status, data, headers["content-type"]]
}
