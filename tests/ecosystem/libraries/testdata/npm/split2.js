//case:key /?type=view
//case:key /?type=buy

import { Readable } from "node:stream"
import split from "split2"

export default {
  async fetch(request, env) {
    const type = new URL(request.url).searchParams.get("type")
    const response = await fetch(`${env.origin}/files/events.ndjson`)
    const events = []
    for await (const event of Readable.from(response.body).pipe(split(JSON.parse))) {
      if (event.type === type) events.push(event)
    }
    return Response.json(events)
  },
}
