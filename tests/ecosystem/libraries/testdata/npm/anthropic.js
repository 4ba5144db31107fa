//case:key /?text=hello
//case:key /?text=Za%C5%BC%C3%B3%C5%82%C4%87%20%26%20%F0%9F%8D%A3

import Anthropic from "@anthropic-ai/sdk"

export default {
  async fetch(request, env) {
    const text = new URL(request.url).searchParams.get("text")
    const client = new Anthropic({ baseURL: `${env.origin}/api`, authToken: "token", apiKey: null })
    const messages = [{ role: "user", content: text }]
    return Response.json(await client.messages.create({ model: "test", max_tokens: 100, messages }))
  },
}
