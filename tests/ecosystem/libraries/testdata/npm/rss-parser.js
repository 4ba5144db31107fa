//case:key /news.xml
//case:key /releases.xml

import Parser from "rss-parser"

export default {
  async fetch(request, env) {
    const response = await fetch(`${env.origin}/files${new URL(request.url).pathname}`)
    return Response.json(await new Parser().parseString(await response.text()))
  },
}
