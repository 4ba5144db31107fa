# A fetch handler, as 0.5.0 has it.
version: 1
listen:
  http: { address: "${HTTP}" }
  admin: { address: "${ADMIN}" }
  proxy: { address: "${PROXY}", hosts: [one.example.com, two.example.com] }
redis: { addresses: ["${REDIS}"], command-timeout: 20s }
shutdown: { delay: 0s }
auth:
  tokens: # the token equals its name
    operator: { sha256: [06e55b633481f7bb072957eabcf110c972e86691c3cfedabe088024bffe42f23], namespaces: ["*"], scopes: [read, write, admin] }
routes:
  - { path: /, namespace: app }
  - { host: www.example.com, path: "/by-name/{name}", namespace: app, key: "names/{name}" } # also the host of the key API
  - { path: /account, namespace: app, loader-headers: [X-User] }
namespaces:
  app:
    ttl: 2h
    absent-ttl: 30m
    ttl-jitter: "off"
    tags: true
    compress: { kind: zstd }
    lease-ttl: 10m
    loads: { timeout: 5m }
    loader:
      settings: { origin: "${ORIGIN}" }
      allow: { http: ["${ORIGIN}"], networks: [127.0.0.0/8] }
      limits: { timeout: 5m }
      js:
        inline: |
          export default {
            async fetch(request, env, ctx) {
              const call = await (await fetch(env.origin + "/call")).text() // the test counts these requests
              const respond = (status, body, headers = []) =>
                new Response(body, { status, headers: [["x-call", call], ...headers] })
              const control = (directives) => ["cache-control", directives]
              const { pathname, search } = new URL(request.url)
              switch (pathname) {
                case "/page":
                  return respond(200, "page " + search, [
                    control("public, max-age=60, s-maxage=1200"),
                    ["content-type", "text/html; charset=utf-8"],
                    ["etag", '"first"'],
                    ["last-modified", "Mon, 02 Jan 2006 15:04:05 GMT"],
                    ["x-catalog", "winter"],
                    ["x-catalog", "summer"],
                    ["cache-tag", "pages, sale"],
                  ])
                case "/aged": return respond(200, "aged", [control("max-age=3600"), ["age", "600"]])
                case "/cdn": return respond(200, "cdn", [control("max-age=5"), ["cdn-cache-control", "max-age=2400"]])
                case "/image": return respond(200, new Uint8Array([0, 255, 13, 10]), [["content-type", "image/png"]])
                case "/large": return respond(200, '"' + "compressible ".repeat(400) + '"', [["surrogate-key", "large"]])
                case "/empty": return respond(204, null)
                case "/moved": return respond(300, "moved", [["location", new URL("/page?a=1", request.url).href]])
                case "/broken": return respond(503, "broken", [control("max-age=900")])
                case "/varying": return respond(200, "varying", [["vary", "Accept-Language"]])
                case "/account": return respond(200, "account of " + request.headers.get("x-user"), [control("s-maxage=1500")])
                case "/forced": return ctx.value(respond(200, "forced", [control("no-cache")]), { ttl: "45m", tags: ["forced"] })
                case "/url": case "/%75rl": return respond(200, "<" + request.url + ">")
                case "/plain": return ctx.value("<" + request.url + ">")
                case "/none": return ctx.absent()
                case "/private": return respond(200, "private", [control("private")])
              }
              return pathname.startsWith("/names/") ? respond(200, pathname) : respond(404, "no such page")
            },
          }
