//case:key /?text=hello
//case:key /?text=Za%C5%BC%C3%B3%C5%82%C4%87%20%26%20%F0%9F%8D%A3

import { Client, fetchExchange, gql } from "@urql/core"

const query = gql`query Search($text: String!) { items(matching: $text) { name price } }`

export default {
  async fetch(request, env) {
    const text = new URL(request.url).searchParams.get("text")
    const client = new Client({ url: `${env.origin}/api/graphql`, exchanges: [fetchExchange] })
    const { data, error } = await client.query(query, { text })
    if (error) throw error
    return Response.json(data)
  },
}
