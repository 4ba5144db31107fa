//case:key /article.md
//case:key /table.md

import MarkdownIt from "markdown-it"

export default {
  async fetch(request, env) {
    const response = await fetch(`${env.origin}/files${new URL(request.url).pathname}`)
    return new Response(new MarkdownIt({ linkify: true, typographer: true }).render(await response.text()))
  },
}
