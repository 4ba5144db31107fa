//case:key /?filter[price][lt]=5&sort[]=name&sort[]=-id
//case:key /?q=cr%C3%A8me+%F0%9F%8D%A3&a[1]=x&a[0]=y&empty

import qs from "qs"

export default {
  fetch(request) {
    const query = qs.parse(new URL(request.url).search, { ignoreQueryPrefix: true })
    return Response.json([query, qs.stringify(query, { arrayFormat: "brackets" })])
  },
}
