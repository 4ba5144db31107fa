//case:key /?text=hello
//case:key /?text=Za%C5%BC%C3%B3%C5%82%C4%87%20%26%20%F0%9F%8D%A3

import { decode, encode } from "cbor-x"

export default {
  async fetch(request, env) {
    const text = new URL(request.url).searchParams.get("text")
    const items = await (await fetch(`${env.origin}/files/items.json`)).json()
    const bytes = encode({ text, items, at: new Date(1700000000000) })
    return Response.json([Array.from(bytes), decode(bytes)])
  },
}
