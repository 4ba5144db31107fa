//case:key /?text=hello
//case:key /?text=Za%C5%BC%C3%B3%C5%82%C4%87%20%26%20%F0%9F%8D%A3

import { Liquid } from "liquidjs"

const template = `<h1>{{ text | upcase | escape }}</h1> {{ "2024-03-05T09:07:09Z" | date: "%b %-d, %Y" }}
{% for item in items %}{% if item.inStock %}{{ forloop.index }}. {{ item.name }}: {{ item.price | round: 2 }}
{% endif %}{% endfor %}`

export default {
  async fetch(request, env) {
    const text = new URL(request.url).searchParams.get("text")
    const items = await (await fetch(`${env.origin}/files/items.json`)).json()
    return new Response(await new Liquid().parseAndRender(template, { text, items }))
  },
}
