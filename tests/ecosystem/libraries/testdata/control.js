//case:key /a
//case:key /b

export default {
  fetch: (request) => new Response(`${new URL(request.url).pathname} ${navigator.userAgent}`),
}
