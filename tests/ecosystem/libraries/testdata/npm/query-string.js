//case:key /?page=2&ids=3,1&all=true
//case:key /?q=cr%C3%A8me+%F0%9F%8D%A3&empty

import queryString from "query-string"

export default {
  fetch(request) {
    const options = { arrayFormat: "comma", parseBooleans: true, parseNumbers: true }
    const query = queryString.parse(new URL(request.url).search, options)
    return Response.json([query, queryString.stringifyUrl({ url: "https://example.com/?v=1", query }, options)])
  },
}
