//case:key /article.md
//case:key /table.md

import LZString from "lz-string"

export default {
  async fetch(request, env) {
    const response = await fetch(`${env.origin}/files${new URL(request.url).pathname}`)
    const compressed = LZString.compressToEncodedURIComponent(await response.text())
    return Response.json([compressed, LZString.decompressFromEncodedURIComponent(compressed)])
  },
}
