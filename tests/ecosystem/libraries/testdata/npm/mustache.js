//case:ci
//case:key /?customer=Ada
//case:key /?customer=%3Cb%3EZo%C3%AB%20%26%20Lin

import Mustache from "mustache"

const template = `<h1>{{customer}}</h1>
{{#items}}<li>{{name}}: {{price}}{{^inStock}} (sold out){{/inStock}} {{{name}}}</li>
{{/items}}`

export default {
  async fetch(request, env) {
    const items = await (await fetch(`${env.origin}/files/items.json`)).json()
    const customer = new URL(request.url).searchParams.get("customer")
    return new Response(Mustache.render(template, { customer, items }))
  },
}
