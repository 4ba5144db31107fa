import wretch from "wretch"

export async function load(key, ctx) {
  const { base } = ctx.settings
  return [await wretch(base).auth("Bearer t").post({ key }).json(), await wretch(base + "/status/404").get().notFound((e) => e.status).json()]
}
