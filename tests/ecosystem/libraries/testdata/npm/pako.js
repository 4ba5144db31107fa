//case:key /article.md
//case:key /table.md

import { gzip, ungzip } from "pako"

export default {
  async fetch(request, env) {
    const response = await fetch(`${env.origin}/files${new URL(request.url).pathname}`)
    const compressed = gzip(new Uint8Array(await response.arrayBuffer()))
    return Response.json([Array.from(compressed), new TextDecoder().decode(ungzip(compressed))])
  },
}
