//case:key /page.html
//case:key /comment.html

import xss from "xss"

export default {
  async fetch(request, env) {
    const response = await fetch(`${env.origin}/files${new URL(request.url).pathname}`)
    return new Response(xss(await response.text()))
  },
}
