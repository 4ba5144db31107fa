//case:key /post.md
//case:key /table.md

import matter from "gray-matter"

export default {
  async fetch(request, env) {
    const response = await fetch(`${env.origin}/files${new URL(request.url).pathname}`)
    const { data, content } = matter(await response.text())
    return Response.json([data, matter.stringify(content, { ...data, seen: true })])
  },
}
