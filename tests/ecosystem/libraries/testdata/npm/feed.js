//case:key /rss2
//case:key /atom1
//case:key /json1

import { Feed } from "feed"

export default {
  async fetch(request, env) {
    const items = await (await fetch(`${env.origin}/files/items.json`)).json()
    const date = new Date(1700000000000)
    const link = "https://example.com/"
    const feed = new Feed({ title: "Menu", description: "What is new", id: link, link, updated: date })
    for (const { name, price } of items) {
      feed.addItem({ title: name, link: link + encodeURIComponent(name), content: `<b>${price}</b>`, date })
    }
    return new Response(feed[new URL(request.url).pathname.slice(1)]())
  },
}
