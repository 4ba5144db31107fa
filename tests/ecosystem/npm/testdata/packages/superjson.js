import superjson from "superjson"

export async function load() {
  const text = superjson.stringify({ at: new Date(0), set: new Set([1n]), map: new Map([[1, /a/g]]), url: new URL("http://a.test") })
  return [text, superjson.stringify(superjson.parse(text))]
}
