//case:key /7
//case:key /9007199254740991

import Sqids from "sqids"

export default {
  fetch(request) {
    const sqids = new Sqids({ minLength: 8 })
    const id = sqids.encode([1, Number(new URL(request.url).pathname.slice(1))])
    return Response.json([id, sqids.decode(id)])
  },
}
