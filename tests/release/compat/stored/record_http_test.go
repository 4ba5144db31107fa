package stored_test

import "net/http"

// recordResponses covers HTTP responses of both kinds of loader, their variants, and a pass marker.
func recordResponses(r *recorder) {
	const config = listeners + proxyListener + defaults + tokens + `routes:
  - { path: /, namespace: site }
  - { path: "/scripted/{status}", namespace: scripted, key: "{status}" }
namespaces:
  site: { compress: { kind: zstd }, loader: { http: { origin: "{{ORIGIN}}", pass-ttl: 438000h } } }
  scripted:
    loader:
      js:
        inline: |
          export const load = (key, ctx) => new Response(key + "@" + ctx.settings.phase, { status: +key, headers: { location: "/page" } })
`
	variant := func(language string) question {
		return get("/varying", "@written "+language).with("Accept-Language: " + language).keeping("Vary")
	}
	stored := []question{
		get("/page?b=2&a=1", "@written").keeping("Etag", "Cache-Control", "Date"),
		get("/large", "@written"),
		get("/public", "@written"), get("/public", "@written").with("Cookie: session=1"),
		send("GET /missing", "", http.StatusNotFound, "@written"),
		get("/scripted/200", "@written"),
		send("GET /scripted/410", "", http.StatusGone, "@written"),
		send("GET scripted/keys/300", "", http.StatusMultipleChoices, "@written"),
		variant("de"), variant("en"),
		variant("ja").with("X-Theme: dark"), variant("ja").with("X-Theme: light"), // these give the index a second list of names
	}
	r.write(start(config))
	r.store(stored...)
	r.store(get("/private", "@written"))
	r.write(command("Cocache-Vary", "GET", "cocache:{}site:/varying"))
	r.restart(config)
	r.ask(stored...)
	r.ask(send("GET /page?b=2&a=1", "", http.StatusNotModified, "").with(`If-None-Match: "written"`),
		get("/private", "@today").via("fwd=bypass"), remove("site/keys/%2Fvarying"))
	for _, language := range []string{"de", "en"} {
		r.ask(get("/varying", "@today").with("Accept-Language: " + language))
	}
}

// recordRouteRules covers the records of rules and of the audience, and the variants and tags that rules cause.
// A record that the reader does not recognize would invalidate its namespace.
func recordRouteRules(r *recorder) {
	config := func(lifetime string) string {
		return listeners + proxyListener + defaults + tokens + `routes:
  - path: "/products/{id}"
    namespace: shop
    ttl: { override: ` + lifetime + `, status: { 404: 10m } }
    tags: [products, "product:{id}"]
    query: { ignore: ["utm_*"], sort: true }
    cookies: { ignore: ["_ga*"], bypass: [session], key: [currency] }
    vary: [X-Api-Version]
  - { path: "/orders/{id}", namespace: shop, invalidates: ["product:{id}"] }
  - { path: "/carts/{shop}", namespace: carts, key: "{shop}", loader-headers: [X-User] }
  - { host: hosted.example.com, path: /, namespace: hosted, pass-host: true }
namespaces:
  shop: { loader: { http: { origin: "{{ORIGIN}}" } } }
  hosted: { loader: { http: { origin: "{{ORIGIN}}" } } }
  carts: { tags: true, loader: { js: { inline: 'export const load = (_, ctx) => ctx.headers["x-user"] + "@" + ctx.settings.phase' } } }
`
	}
	reads := func(phase string) []question {
		product := get("/products/1?a=1&b=2", "@"+phase)
		return []question{
			product, product.with("X-Api-Version: 2"), product.with("Cookie: currency=EUR"),
			get("/carts/books", "ada@"+phase).with("X-User: ada"), get("/carts/books", "grace@"+phase).with("X-User: grace"),
		}
	}
	others := []question{get("/products/2", "@written"), get("/page", "@written").with("Host: hosted.example.com")}
	r.write(start(config("438000h")))
	r.store(append(reads("written"), others...)...)
	r.restart(config("438000h"))
	r.ask(reads("written")...)
	r.ask(get("/products/1?utm_source=news&b=2&a=1", "@written").with("Cookie: _ga=1"),
		get("/products/1?a=1&b=2", "@today").with("Cookie: currency=USD"),
		send("POST /orders/1", "", http.StatusOK, ""), remove("carts/keys/books"))
	r.ask(append(reads("today"), others...)...)

	// A read would miss in any case, because each response has the digest of its rules.
	r.at("changed").ask(append(r.keys(), start(config("1h")), command("*0", "KEYS", "cocache:{}shop:*").awaited())...)
}

// recordFetchHandlers covers the responses of a fetch handler, with their tags, and the entries for callers and hosts.
func recordFetchHandlers(r *recorder) {
	const config = listeners + `  proxy: { address: "${PROXY}", hosts: [one.example.com, two.example.com] }
` + defaults + tokens + `routes:
  - { path: /, namespace: app }
  - { host: www.example.com, path: "/by-name/{name}", namespace: app, key: "names/{name}" }
  - { path: /account, namespace: app, loader-headers: [X-User] }
namespaces:
  app:
    tags: true
    compress: { kind: zstd }
    loader:
      js:
        inline: |
          export default {
            async fetch(request, env, ctx) {
              const { pathname, search } = new URL(request.url)
              const respond = (status, body, headers = []) => new Response(body + "@" + env.phase, { status, headers })
              switch (pathname) {
                case "/page":
                  return respond(200, search, [["cache-control", "public, max-age=60, s-maxage=2000000000"], ["etag", '"first"'],
                    ["x-catalog", "winter"], ["x-catalog", "summer"], ["cache-tag", "pages, sale"]])
                case "/large": return respond(200, "compressible ".repeat(200), [["surrogate-key", "large"]])
                case "/moved": return respond(300, "moved", [["location", "/page?a=1"]])
                case "/account": return respond(200, request.headers.get("x-user"))
                case "/url": return respond(200, request.url)
                case "/plain": return ctx.value(request.url + "@" + env.phase)
              }
              return respond(pathname.startsWith("/names/") ? 200 : 404, pathname)
            },
          }
`
	invalidated := func(phase string) []question {
		reads := []question{
			get("/page?b=2&a=1", "@"+phase).keeping("Cache-Control", "Etag"), get("/large", "@"+phase),
			get("/account", "ada@"+phase).with("X-User: ada"), get("/account", "grace@"+phase).with("X-User: grace"),
		}
		for _, host := range []string{"one.example.com", "two.example.com"} {
			reads = append(reads, get("/url", host+"/url@"+phase).with("Host: "+host), get("/plain", host+"/plain@"+phase).with("Host: "+host))
		}
		return reads
	}
	others := []question{
		send("GET /moved", "", http.StatusMultipleChoices, "@written"), send("GET /missing", "", http.StatusNotFound, "@written"),
		get("/by-name/a%20b", "@written"), get("app/keys/names%2Fa%20b", "@written"),
	}
	r.write(start(config))
	r.store(append(invalidated("written"), others...)...)
	r.restart(config)
	r.ask(invalidated("written")...)
	r.ask(send("GET /page?b=2&a=1", "", http.StatusNotModified, "").with(`If-None-Match: "first"`))
	for _, path := range []string{"tags/sale", "tags/large", "keys/%2Faccount", "keys/%2Furl", "keys/%2Fplain"} {
		r.ask(remove("app/" + path))
	}
	r.ask(append(invalidated("today"), others...)...)
}
