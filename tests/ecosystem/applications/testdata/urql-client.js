// Sends five queries to the GraphQL server at argv[2], as a visitor with the language argv[3] and the cookies argv[4].
import { Client, fetchExchange } from "@urql/core"

const [url, language, cookie] = process.argv.slice(2)
const headers = { "accept-language": language, ...(cookie && { cookie }) }
const client = new Client({ url, exchanges: [fetchExchange], fetchOptions: { headers } })
for (let id = 1; id <= 5; id++) {
  const { data, error } = await client.query("query Product($id: Int!) { product(id: $id) }", { id }).toPromise()
  console.log(error?.message ?? data.product)
}
