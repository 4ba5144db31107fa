//case:key /tea
//case:key /cr%C3%A8me&co

import { Readable } from "node:stream"
import { SitemapStream, streamToPromise } from "sitemap"

export default {
  async fetch(request) {
    const { pathname } = new URL(request.url)
    const links = [{ url: pathname, changefreq: "daily", priority: 0.8, lastmod: "2024-03-05" }, { url: "/about" }]
    const stream = Readable.from(links).pipe(new SitemapStream({ hostname: "https://example.com" }))
    return new Response(await streamToPromise(stream))
  },
}
