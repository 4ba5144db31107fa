import { GraphQLClient } from "graphql-request"

export async function load(key, ctx) {
  const { base } = ctx.settings
  return new GraphQLClient(base + "/wrap/data", { fetch: ctx.fetch }).request("{ user { name } }")
}
