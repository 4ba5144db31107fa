//case:key /shift_jis
//case:key /windows-1250
//case:key /utf-16be

import iconv from "iconv-lite"

export default {
  fetch(request) {
    const encoding = new URL(request.url).pathname.slice(1)
    const bytes = iconv.encode("Łódź, 日本語", encoding)
    return Response.json([bytes.toString("hex"), iconv.decode(bytes, encoding)])
  },
}
