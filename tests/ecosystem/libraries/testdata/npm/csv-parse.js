//case:ci
//case:key /orders.csv
//case:key /cities.csv

import { parse } from "csv-parse/sync"

export default {
  async fetch(request, env) {
    const response = await fetch(`${env.origin}/files${new URL(request.url).pathname}`)
    return Response.json(parse(await response.text(), { bom: true, cast: true, columns: true }))
  },
}
