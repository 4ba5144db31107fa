//case:ci
//case:key /news.xml
//case:key /releases.xml

import { Builder, parseStringPromise } from "xml2js"

export default {
  async fetch(request, env) {
    const response = await fetch(`${env.origin}/files${new URL(request.url).pathname}`)
    const document = await parseStringPromise(await response.text(), { explicitArray: false })
    return Response.json([document, new Builder().buildObject(document)])
  },
}
