//case:key /page.html
//case:key /comment.html

import sanitizeHtml from "sanitize-html"

export default {
  async fetch(request, env) {
    const response = await fetch(`${env.origin}/files${new URL(request.url).pathname}`)
    const options = { allowedAttributes: { a: ["href"], p: ["style"] }, allowedStyles: { p: { color: [/^\w+$/] } } }
    return new Response(sanitizeHtml(await response.text(), options))
  },
}
