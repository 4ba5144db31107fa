//case:key /site/index.HTML
//case:key /fonts/a.b.woff2
//case:key /README

import mime from "mime-types"

export default {
  fetch(request) {
    const { pathname } = new URL(request.url)
    const type = mime.lookup(pathname)
    return Response.json([type, mime.contentType(type), mime.extension(type)])
  },
}
