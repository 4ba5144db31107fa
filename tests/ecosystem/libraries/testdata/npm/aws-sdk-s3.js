//case:key /article.md
//case:key /items.json

import { GetObjectCommand, S3Client } from "@aws-sdk/client-s3"

export default {
  async fetch(request, env) {
    const { pathname } = new URL(request.url)
    const client = new S3Client({
      endpoint: env.origin,
      forcePathStyle: true,
      region: "eu-west-1",
      credentials: { accessKeyId: "id", secretAccessKey: "secret" },
    })
    const object = await client.send(new GetObjectCommand({ Bucket: "files", Key: pathname.slice(1) }))
    return Response.json([object.LastModified, await object.Body.transformToString()])
  },
}
