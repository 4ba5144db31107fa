// The part of a key before its colon selects the result.
export function load(key, ctx) {
  const [kind, argument] = key.split(":")
  switch (kind) {
    case "missing":
      return null
    case "failing":
      throw new Error("the record is damaged")
    case "bytes":
      return ctx.bytes(argument)
    case "large":
      return argument.repeat(30_000)
    case "random":
      return ctx.value(crypto.randomUUID(), { tags: [argument] })
    case "response":
      return new Response('{"code":"key-not-found"}', { status: Number(argument), headers: { "Content-Type": "application/problem+json" } })
    default:
      return { key }
  }
}
