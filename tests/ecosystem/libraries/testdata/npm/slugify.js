//case:key /?text=hello
//case:key /?text=Za%C5%BC%C3%B3%C5%82%C4%87%20%26%20%F0%9F%8D%A3

import slugify from "slugify"

export default {
  fetch(request) {
    const text = new URL(request.url).searchParams.get("text")
    return Response.json([slugify(text), slugify(text, { lower: true, strict: true, locale: "de" })])
  },
}
