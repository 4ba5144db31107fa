//case:key /?path=/bucket/a.txt
//case:key /?path=/bucket/cr%C3%A8me%3Flist-type%3D2

import aws4 from "aws4"

export default {
  fetch(request) {
    const path = new URL(request.url).searchParams.get("path")
    const signed = aws4.sign(
      { service: "s3", region: "eu-west-1", path, headers: { "X-Amz-Date": "20240305T090709Z" } },
      { accessKeyId: "id", secretAccessKey: "secret" },
    )
    return Response.json([signed.path, signed.headers])
  },
}
