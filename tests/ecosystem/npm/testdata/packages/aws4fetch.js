import { AwsClient } from "aws4fetch"

export async function load(key, ctx) {
  const { base } = ctx.settings
  const client = new AwsClient({ accessKeyId: "a", secretAccessKey: "b", service: "s3", region: "r" })
  return (await client.fetch(base + "/b/k", { aws: { datetime: "20240101T000000Z" } })).json()
}
