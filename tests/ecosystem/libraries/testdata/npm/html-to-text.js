//case:key /page.html
//case:key /comment.html

import { convert } from "html-to-text"

export default {
  async fetch(request, env) {
    const response = await fetch(`${env.origin}/files${new URL(request.url).pathname}`)
    return new Response(convert(await response.text(), { wordwrap: 40 }))
  },
}
