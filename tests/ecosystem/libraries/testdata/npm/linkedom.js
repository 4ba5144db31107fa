//case:key /page.html
//case:key /comment.html

import { parseHTML } from "linkedom"

export default {
  async fetch(request, env) {
    const response = await fetch(`${env.origin}/files${new URL(request.url).pathname}`)
    const { document } = parseHTML(await response.text())
    for (const link of document.querySelectorAll("p > a[href]")) link.setAttribute("rel", "nofollow")
    return Response.json([document.querySelector("h1").textContent, document.toString()])
  },
}
