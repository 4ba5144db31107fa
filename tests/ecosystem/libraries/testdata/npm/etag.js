//case:ci
//case:key /article.md
//case:key /items.json

import { etag } from "etag"

export default {
  async fetch(request, env) {
    const response = await fetch(`${env.origin}/files${new URL(request.url).pathname}`)
    return new Response(etag(await response.text()))
  },
}
