import { decode, decodeAsync, encode } from "@msgpack/msgpack"

export async function load(key) {
  const bytes = encode({ key, text: "é".repeat(150), at: new Date(1000), n: [1, -2.5, 2 ** 40] })
  return [[...bytes], decode(bytes), await decodeAsync(new Response(bytes).body)]
}
