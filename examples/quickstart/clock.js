// Fetches the current time in a time zone from an HTTP origin. The key is the
// zone name. An unknown zone is reported as absent. Any other failure throws an
// error, and errors are never cached.
export default async function (zone, ctx) {
  const origin = ctx.settings.origin
  const answer = await ctx.fetch(`${origin}/time?zone=${encodeURIComponent(zone)}`)
  if (answer.status === 404) return null
  if (!answer.ok) throw new Error(`the origin answered ${answer.status}`)
  return ctx.bytes(await answer.text(), { ttl: "5s" }) // already JSON, so it is stored unchanged
}
