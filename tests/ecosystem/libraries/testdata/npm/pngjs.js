//case:key /?size=2
//case:key /?size=8
//case:refused zlib.createDeflate is not supported

import { PNG } from "pngjs"

export default {
  fetch(request) {
    const size = new URL(request.url).searchParams.get("size")
    const image = new PNG({ width: Number(size), height: Number(size) })
    image.data.forEach((_, i) => (image.data[i] = i * 7))
    // Compressors may choose different bytes, so the result is the decoded image.
    const { width, height, data } = PNG.sync.read(PNG.sync.write(image))
    return Response.json([width, height, data.toString("base64")])
  },
}
