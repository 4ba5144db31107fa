//case:key /?delimiter=,
//case:key /?delimiter=%09

import { stringify } from "csv-stringify"

export default {
  async fetch(request, env) {
    const delimiter = new URL(request.url).searchParams.get("delimiter")
    const items = await (await fetch(`${env.origin}/files/items.json`)).json()
    let csv = ""
    for await (const chunk of stringify(items, { delimiter, header: true })) csv += chunk
    return new Response(csv)
  },
}
