package host

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/diagnosis/cause"
	"github.com/cocache/cocache/runtime/l1"
)

const (
	allowOrigin = `allow: { http: "{origin}", networks: 127.0.0.0/8 }`
	proxyLoader = `http: { origin: "{origin}" }, allow: { networks: 127.0.0.0/8 }`
	wasmLoader  = `wasm: { file: ../loaders/wasm/testdata/guest-c/guest.wasm }, ` + allowOrigin
	keysPath    = "/v1/namespaces/shop/keys/"
	fetchOrigin = `const r = await fetch("{origin}/" + key), text = await r.text(); `
	lifetime    = "Cache-Control: max-age=30"
)

// scriptLoader takes the body of a load function.
func scriptLoader(body string) string {
	return fmt.Sprintf("js: { isolation: trusted, state: pooled, inline: %q }, %s", "export async function load(key, ctx) { "+body+" }", allowOrigin)
}

func answering(status int, body string, headers ...string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		for _, header := range headers {
			name, value, _ := strings.Cut(header, ": ")
			w.Header().Set(name, strings.ReplaceAll(value, "{query}", r.URL.RawQuery))
		}
		w.WriteHeader(status)
		_, _ = io.WriteString(w, strings.NewReplacer("{query}", r.URL.RawQuery, "{cookie}", r.Header.Get("Cookie")).Replace(body))
	}
}

func sendingAll(request string) func(*stage) {
	return func(s *stage) {
		for key := range 10 {
			s.send(s.Context(), strings.ReplaceAll(request, "{key}", fmt.Sprint(key)))
		}
	}
}

var (
	usualScene = scene{
		loader:   scriptLoader(fetchOrigin + `if (!r.ok) throw new Error("no answer"); return text`),
		maxValue: "8MiB", settings: "ttl: 30s", route: "namespace: shop", request: "GET " + keysPath + "{key}", origin: answering(200, "1", lifetime),
	}
	proxyScene = scene{loader: proxyLoader, settings: "type: cache", request: "GET /item/{key}"}
	wasmScene  = scene{loader: wasmLoader, settings: "ttl: 30s, codec: raw", request: "GET " + keysPath + "fetch%2F{origin}%2F{key}"}
	// sleeper takes as many milliseconds as its origin says.
	sleeper = scene{loader: scriptLoader(fetchOrigin + `await new Promise((done) => setTimeout(done, +text)); return 1`)}
)

var incidentsOfMisses = map[string]incident{
	"crawler": {during: scene{request: "GET " + keysPath + "{n}"}, cause: cause.New, code: "new-keys"},
	"cache buster": {before: proxyScene, during: scene{request: "GET /item/{key}?_t={n}"}, cause: cause.New, code: "query-parameter",
		says: []string{"[_t] in the route's query.ignore"}, advised: &scene{route: "namespace: shop, query: { ignore: [_t] }"}},
	"parameter that selects the end of a page": {before: proxyScene, code: "new-keys", says: []string{"must stay"}, never: "ignore",
		during: scene{request: "GET /product?t={n}", origin: answering(200, strings.Repeat("x", 17<<10)+"{query}", "Cache-Control: max-age=5")}},
	"parameter that selects a header": {before: proxyScene, code: "new-keys", never: "ignore",
		during: scene{request: "GET /product?t={n}", origin: answering(200, "1", lifetime, "Link: <?{query}>")}},
	"parameter that selects another page": {code: "new-keys", never: "ignore",
		before: proxyScene.with(scene{request: "GET /product?_t=p{key}", origin: answering(200, "{query}", "Cache-Control: max-age=900")}),
		during: scene{request: strings.Repeat("GET /poll?_t={n}|", 99) + "GET /product?_t=p1", origin: answering(200, "1", lifetime)}},
	"search without results": {before: proxyScene, during: scene{request: "GET /search?q={n}"}, code: "query-parameter",
		says: []string{"Only if it never does"}, never: "hit ratio would be"},
	"old responses":         {before: proxyScene, during: scene{origin: answering(200, "1", lifetime, "Age: 28")}, code: "ttl-too-short", says: []string{"an Age"}},
	"redirect to a sign-in": {before: proxyScene, during: scene{origin: answering(302, "", "Location: /login")}, code: "reads-refused", never: "max-age"},
	"crawler of missing keys": {before: scene{loader: scriptLoader(`return key < 10 || null`)}, code: "not-found", says: []string{"crawler"},
		during: scene{request: "GET " + keysPath + "{key}|GET " + keysPath + "{n}"}},
	"deny list": {before: scene{loader: scriptLoader(`return key === "0" || null`)}},
	"shorter ttl": {during: scene{settings: "ttl: 1s"}, cause: cause.Expired, code: "ttl-too-short",
		says: []string{"This began right after a reload", "ttl = 1s", "cocache-run reload"}},
	"TTL of the code": {
		before: scene{loader: scriptLoader(fetchOrigin + `return ctx.value(1, { ttl: text })`), origin: answering(200, "30s")},
		during: scene{origin: answering(200, "1s")}, code: "ttl-too-short", says: []string{"The loader's code sets their TTL"}, never: "raise ttl"},
	"shorter max-age": {before: proxyScene, during: scene{origin: answering(200, "1", "Cache-Control: max-age=2")},
		code: "ttl-too-short", says: []string{"longer max-age"}},
	"invalidated keys": {during: scene{everySecond: sendingAll("DELETE " + keysPath + "{key}")}, cause: cause.Invalidated, code: "invalidations"},
	"invalidated tag": {before: scene{loader: scriptLoader(`return ctx.value(1, { tags: ["all"] })`), settings: "ttl: 30s, tags: true"},
		during: scene{everySecond: sendingAll("DELETE /v1/namespaces/shop/tags/all")}, code: "tag-invalidations", says: []string{`"all"`}},
	"evictions": {before: scene{settings: "ttl: 30s, local: { enabled: false }"}, during: scene{origin: answering(200, strings.Repeat("x", 200<<10))},
		cause: cause.Evicted, code: "evictions"},
	"small quota": {before: smallQuota, during: scene{request: readingEach(10)}, cause: cause.Evicted, code: "quota-too-small",
		says: []string{"storage.max-bytes = 128KiB is too small", "KiB in the last minute", "no-store"}, never: "maxmemory",
		advised: &scene{settings: "ttl: 1h, storage: { max-bytes: 800KiB }"}},
	"quota that evicts what nobody reads": {before: smallQuota, during: scene{request: strings.Repeat("GET /item/{key}|", 11) + "GET /once/{n}",
		origin: largeFiles, everySecond: expectEvictions}},
	"Vary": {before: proxyScene.with(scene{request: "GET /item/{key}\nUser-Agent: browser {n}"}), cause: cause.Variant, code: "variants",
		during: scene{origin: answering(200, "1", lifetime, "Vary: Accept, User-Agent")}, says: []string{"header User-Agent"}},
	"three languages": {before: staticSite("Accept-Language", "en-US"), during: scene{request: browsing("Accept-Language", "en-US", "de", "fr")},
		cause: cause.ImpliedVariant, code: "implied-variants", says: []string{"header Accept-Language ", "implied-vary: false"}, never: "en-US",
		advised: &scene{route: "namespace: shop, implied-vary: false"}},
	"versions of an app": {before: staticSite("X-App-Version", "1.7"), during: scene{request: browsing("X-App-Version", "1.7", "1.8", "2.0")},
		code: "implied-variants", says: []string{"header X-App-Version ", "harmless-headers"}, never: "implied-vary",
		advised: &scene{route: "namespace: shop, harmless-headers: [X-App-Version]"}},
	"languages that the origin names": {before: staticSite("Accept-Language", "en-US"), code: "ttl-too-short", never: "implied-vary",
		during: scene{request: browsing("Accept-Language", "en-US", "de", "fr"), origin: staticFiles("Vary: Accept-Language")}},
	"writer has stopped": {cause: cause.Unfilled, code: "unfilled", says: []string{"100% of reads find no entry", "0 writes"},
		before: scene{loader: "none", everySecond: sendingAll("PUT " + keysPath + "{key}")}},
	"clients force reloads": {before: proxyScene.with(scene{route: "namespace: shop, client-reload: true"}),
		during: scene{request: "GET /item/{key}\nCache-Control: no-cache"}, cause: cause.Reloaded, code: "reloads"},
	"small memory": {during: scene{settings: "ttl: 30s, local: { max-entries: 1 }"}, code: "memory-misses", says: []string{"evicts", "local.max-entries = 1"}, never: "max-bytes"},
	"small budget for memory": {before: scene{origin: answering(200, strings.Repeat("x", 40<<10))}, during: scene{maxValue: "8MiB, max-local-bytes: 128KiB"},
		code: "memory-misses", says: []string{"limits.max-local-bytes = 128KiB"}, never: "more memory"},
	"stale values at once":          {during: scene{settings: "ttl: 1s, stale-while-revalidate: 1m"}, cause: cause.Stale},
	"deployment that starts slowly": {before: scene{settings: "ttl: 30s", loader: scriptLoader(`return 1`)}, during: scene{everySecond: startSlowly}},
	"harmless deployment":           {during: scene{once: deploying(`export const load = () => 2`)}},
}

var smallQuota = proxyScene.with(scene{settings: "ttl: 1h, storage: { max-bytes: 128KiB }, local: { enabled: false }",
	origin: answering(200, strings.Repeat("x", 2<<10), "Cache-Control: max-age=3600")})

// readingEach reads ten keys in each of some directories.
func readingEach(directories int) string {
	var requests []string
	for n := range directories {
		requests = append(requests, fmt.Sprintf("GET /%d/{key}", n))
	}
	return strings.Join(requests, "|")
}

// largeFiles has them below /once/. Its other responses are small.
func largeFiles(w http.ResponseWriter, r *http.Request) {
	body := "1"
	if strings.HasPrefix(r.URL.Path, "/once/") {
		body = strings.Repeat("x", 12<<10)
	}
	answering(200, body, "Cache-Control: max-age=3600")(w, r)
}

// expectEvictions checks, shortly before the diagnosis, that the cache has evicted.
func expectEvictions(s *stage) {
	if s.sent == 4*(100+95) && s.host.operator.Figures("shop").Storage.EvictedBytes == 0 {
		s.Error("the cache has evicted nothing")
	}
}

// staticSite reads the files that browsing reads, so that as many of them expire before an incident as after its remedy.
func staticSite(header, value string) scene {
	return proxyScene.with(scene{settings: "ttl: 1m", origin: staticFiles(), request: browsing(header, value)})
}

// staticFiles states no lifetime. The first segment of a path is its media type.
func staticFiles(headers ...string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", strings.Split(r.URL.Path, "/")[1]+"/x")
		answering(200, "1", headers...)(w, r)
	}
}

// browsing reads files of four media types with each value of a header. Accept has more values than that header.
func browsing(header string, values ...string) string {
	var requests []string
	for _, mediaType := range []string{"image", "font", "text", "video"} {
		for _, value := range values {
			requests = append(requests, fmt.Sprintf("GET /%s/{key}\nAccept: %[1]s/*\n%s: %s", mediaType, header, value))
		}
	}
	return strings.Join(requests, "|")
}

var incidentsOfStoring = map[string]incident{
	"deployment of no-store": {during: scene{once: deploying(`export const load = (key, ctx) => ctx.value(1, { noStore: true })`)},
		cause: cause.NoStore, code: "not-stored", advised: &scene{once: rollBack},
		says: []string{"This began right after deployment 1 by token ci", "no-store", "cocache-run rollback shop 0"}},
	"fix that stores nothing": {code: "not-stored", says: []string{"deployment 2", "a version that worked"}, never: "rollback shop 1",
		during: scene{once: deploying(`export const load = (key) => key.a.b`),
			everySecond: fixing(`export const load = (key, ctx) => ctx.value(1, { noStore: true })`)},
		advised: &scene{once: rollBack}},
	"no-store in Wasm": {before: wasmScene, during: scene{request: "GET " + keysPath + "no-store"}, cause: cause.NoStore, code: "not-stored"},
	"quota": {before: scene{settings: "ttl: 30s, storage: { max-bytes: 24KiB }"}, during: scene{origin: answering(200, strings.Repeat("x", 30<<10))},
		cause: cause.Setting, code: "not-stored", says: []string{"storage.max-bytes = 24KiB", "one value is too large", "loaded value: 30 KiB, against"},
		advised: &scene{settings: "ttl: 30s, storage: { max-bytes: 900KiB }"}},
	"tag that is too long": {cause: cause.Unstorable, code: "not-stored", during: scene{origin: answering(200, strings.Repeat("x", 300))},
		before: scene{loader: scriptLoader(fetchOrigin + `return ctx.value(1, { tags: [text] })`), settings: "ttl: 30s, tags: true"}},
	"no room in Redis": {before: wasmScene, during: scene{request: "GET " + keysPath + "size%2F1100000"}, cause: cause.FillFailed, code: "redis-bypassed"},
	"abandoned leases": {before: scene{settings: "ttl: 30s, lease-wait: 100ms, local: { enabled: false }"}, cause: cause.Bypass, code: "redis-bypassed",
		during: scene{request: "GET " + keysPath + "leased", everySecond: leaseAKey, once: leaseAKey}, says: []string{"lease-wait = 100ms"}},
	"large responses": {before: proxyScene.with(scene{maxValue: "8KiB"}), cause: cause.NotCached, code: "not-cached",
		during: scene{origin: answering(203, strings.Repeat("x", 9<<10), lifetime)}, says: []string{"limits.max-value-bytes = 8KiB"}, // the disk takes only a 200
		advised: &scene{maxValue: "16KiB"}},
	"disk that loses its files": {before: proxyScene.with(scene{maxValue: "8KiB", origin: answering(200, strings.Repeat("x", 9<<10), lifetime)}),
		during: scene{everySecond: emptyTheDisk}, cause: cause.MissingParts, code: "missing-parts", says: []string{"disk.max-bytes"}},
	"handler without a lifetime": {during: scene{origin: answering(200, "1", "Cache-Control: no-store")}, code: "not-cached", says: []string{"no-store"},
		before: proxyScene.with(scene{loader: `js: { isolation: trusted, inline: "export default { fetch: () => fetch('{origin}') }" }, ` + allowOrigin})},
	"analytics cookie": {before: proxyScene, during: scene{request: "GET /item/{key}\nCookie: _ga={n}"}, cause: cause.Credentials, code: "cookies",
		says: []string{"add [_ga] to the route's cookies.ignore"}, advised: &scene{route: "namespace: shop, cookies: { ignore: [_ga] }"}},
	"analytics cookie that selects the page": {before: proxyScene, code: "cookies", never: "ignore",
		during: scene{request: "GET /item/{key}\nCookie: _ga={n}", origin: answering(200, "{cookie}", lifetime)}},
	"cookies that were not compared": {before: proxyScene, code: "cookies", says: []string{"add [_ga] to"},
		during: scene{request: "GET /item/{key}\nCookie: _ga={n}|GET /item/{key}\nCookie: session=1; ajs_user_id={n}|GET /me/{n}\nCookie: ajs_user_id={n}"}},
	"members and their scripts": {before: proxyScene, code: "cookies", says: []string{"credentials: strip for /static/ "}, never: "/files",
		during:  scene{request: strings.Repeat("GET /static/{key}\nCookie: session=1|", 29) + "GET /files/1\nCookie: session=1", origin: membersSite},
		advised: &scene{route: "namespace: shop }, { path: /static/, namespace: shop, credentials: strip"}},
	"private pages": {before: proxyScene, cause: cause.Personal,
		during: scene{request: "GET /me\nCookie: session={key}", origin: answering(200, "{cookie}", "Cache-Control: private")}},
}

func emptyTheDisk(s *stage) {
	if err := os.RemoveAll(filepath.Join(s.dir, "_bodies")); err != nil {
		s.Error(err)
	}
}

// startSlowly deploys, shortly before the diagnosis, a script whose first loads take a long time.
func startSlowly(s *stage) {
	if s.sent == 4*(100+50) {
		deploying(fmt.Sprintf(`export const load = () => new Promise((done) => setTimeout(done, Math.max(%d - Date.now(), 0), 1))`,
			time.Now().Add(1900*time.Millisecond).UnixMilli()))(s)
	}
}

func leaseAKey(s *stage) {
	s.send(s.Context(), "DELETE "+keysPath+"leased")
	s.send(s.Context(), "POST "+keysPath+"leased/lease")
}

func membersSite(w http.ResponseWriter, r *http.Request) {
	mediaType := "application/pdf"
	if strings.HasPrefix(r.URL.Path, "/static/") {
		mediaType = "text/javascript"
	}
	answering(200, "1", "Cache-Control: public, max-age=600", "Content-Type: "+mediaType)(w, r)
}

var incidentsOfFailures = map[string]incident{
	"failing origin": {during: scene{origin: answering(503, "")}, cause: cause.OriginError, code: "origin-fails", says: []string{"status 503"}},
	"failing origin after a harmless reload": {during: scene{origin: answering(503, ""), settings: "ttl: 30s, stale-if-error: 1h"},
		code: "origin-fails", says: []string{"protects only the values that were stored while it was set"}, never: "reload"},
	"hidden failures": {before: scene{settings: "ttl: 30s, stale-if-error: 1h"}, during: scene{origin: answering(500, "")},
		cause: cause.Stale, code: "origin-fails", says: []string{"get an expired value"}},
	"expired API key": {before: proxyScene, during: scene{origin: answering(401, "")}, cause: cause.ErrorResponse, code: "origin-refuses",
		says: []string{"status 401"}, never: "max-age"},
	"failed sign-ins": {before: proxyScene.with(scene{origin: answering(200, "1", "Cache-Control: max-age=900")}),
		during: scene{request: "GET /item/{key}|POST /login", origin: answering(401, "")}},
	"cached refusals": {before: proxyScene, during: scene{origin: answering(401, "", "Cache-Control: max-age=20")}, code: "origin-refuses"},
	"wrong secret": {code: "origin-refuses", says: []string{"This began right after a reload that changed the secret key"},
		before: scene{loader: usualScene.loader + ", secrets: { key: { value: the-first } }"},
		during: scene{loader: usualScene.loader + ", secrets: { key: { value: the-second } }", origin: answering(403, "")}},
	"unrelated secret": {code: "reads-fail", never: "secret",
		before: scene{loader: usualScene.loader + ", secrets: { key: { value: the-first } }"},
		during: scene{loader: usualScene.loader + ", secrets: { key: { value: the-second } }", origin: answering(404, "")}},
	"rate limit behind a retry": {before: scene{loader: scriptLoader(fetchOrigin + `return r.ok ? text : ctx.retry("unavailable")`)},
		during: scene{origin: answering(429, "")}, cause: cause.OriginError, code: "origin-refuses", says: []string{"status 429"}},
	"refusal that becomes not found": {before: scene{loader: scriptLoader(fetchOrigin + `return r.ok ? text : null`)},
		during: scene{origin: answering(403, "")}, code: "origin-refuses", says: []string{"Not found: 100%"}},
	"refusal of the only key, long ago": {code: "origin-refuses", says: []string{"refused the last 1 request with status 401", `instead of returning "not found"`},
		before: scene{loader: scriptLoader(fetchOrigin + `return r.ok ? text : null`), request: "GET " + keysPath + "1", settings: "ttl: 5s, absent-ttl: 100s"},
		during: scene{origin: answering(401, "")}},
	"refusal of a few keys among many hits": {code: "origin-refuses", says: []string{"status 401"},
		before: scene{loader: scriptLoader(`if (key !== "0") return ctx.value(1, { ttl: "1h" }); ` + fetchOrigin + `return r.ok ? text : null`),
			settings: "ttl: 30s, absent-ttl: 30s"},
		during: scene{origin: answering(401, "")}},
	"key that is always forbidden": {before: scene{origin: answering(403, ""), settings: "ttl: 1h, absent-ttl: 30s",
		loader: scriptLoader(`if (key !== "0") return 1; ` + fetchOrigin + `return r.ok ? text : null`)}},
	"maintenance page": {code: "origin-fails", cause: cause.OriginError, never: "tail",
		before: scene{loader: scriptLoader(fetchOrigin + `return JSON.parse(text)`), origin: answering(200, "1", "Content-Type: application/json")},
		during: scene{origin: answering(200, "<p>Back soon", "Content-Type: text/html; charset=utf-8")},
		says:   []string{"changed from application/json to text/html", "last response: status 200, text/html, 12 bytes"}},
	"refusal in Wasm": {before: wasmScene, during: scene{origin: answering(401, "")}, code: "origin-refuses"},
	"moved API": {before: scene{loader: scriptLoader(fetchOrigin + `return r.ok ? text : null`)},
		during: scene{origin: answering(404, "")}, code: "not-found", never: "absent-ttl"},
	"deployment that throws": {during: scene{once: deploying(`export const load = (key) => key.a.b`)}, cause: cause.LoaderError, code: "reads-fail",
		says: []string{"deployment 1", "TypeError", "rollback"}, never: "stale-if-error", advised: &scene{once: rollBack}},
	"fix that throws too": {code: "reads-fail", says: []string{"deployment 1", "rollback shop 0"}, advised: &scene{once: rollBack},
		during: scene{once: deploying(`export const load = (key) => key.a.b`), everySecond: fixing(`export const load = (key) => key.c.d`)}},
	"one broken key": {during: scene{request: "GET " + keysPath + "{key}|GET " + keysPath + "broken"}, code: "reads-fail",
		before: scene{loader: scriptLoader(`return BigInt(key)`)}, says: []string{`only keys that fail are "broken"`}},
	"trap in Wasm": {before: wasmScene, during: scene{request: "GET " + keysPath + "crash"}, cause: cause.LoaderError, code: "reads-fail"},
	"slow loader":  {before: sleeper, during: scene{origin: answering(200, "800")}, code: "loads-slow", never: "is slow"},
	"timeouts": {before: sleeper, during: scene{origin: answering(200, "60000")}, cause: cause.Timeout, code: "reads-fail",
		says: []string{"loader.limits.timeout = "}},
	"circuit breaker": {before: scene{settings: "ttl: 30s, loads: { circuit-breaker: { failures: 3 } }"}, during: scene{origin: answering(500, "")},
		cause: cause.CircuitOpen, code: "origin-fails", says: []string{"circuit breaker"}},
	"corrupt values": {before: scene{loader: "none", settings: "type: store, local: { enabled: false }", once: sendingAll("PUT " + keysPath + "{key}")},
		during: scene{once: corruptValues}, cause: cause.RedisError, code: "reads-fail"},
	"large values": {before: scene{maxValue: "1KiB"}, during: scene{origin: answering(200, strings.Repeat("x", 2000))},
		cause: cause.Limit, code: "limited", says: []string{"raise limits.max-value-bytes"}, advised: &scene{maxValue: "4KiB"}},
	"rate limit": {during: scene{settings: "ttl: 30s, rate-limit: { per-second: 1, burst: 1 }"}, cause: cause.Refused, code: "limited",
		says: []string{"a reload", "rate-limit.per-second = 1"}},
	"invalid keys": {during: scene{request: "GET " + keysPath + "%FF{key}"}, cause: cause.Invalid, code: "reads-fail"},
	"impatient clients": {before: sleeper.with(scene{origin: answering(200, "50")}), cause: cause.Canceled, code: "reads-canceled",
		during: scene{request: "GET " + keysPath + "{n}", patience: 10 * time.Millisecond}},
}

var overwrite = l1.NewRecordScript("test", `redis.call('SET', ARGV[1], 'damaged') return {}`)

func corruptValues(s *stage) {
	for key := range 10 {
		name := fmt.Sprint(s.host.registry.View().Config.Redis.KeyPrefix, "{}shop:", key)
		if _, err := s.host.backend.Redis.Eval(s.Context(), overwrite, "unused", name); err != nil {
			s.Fatal(err)
		}
	}
}

func TestEveryCauseHasAnIncident(t *testing.T) {
	t.Setenv("CACHE_DIRECTORY", t.TempDir())
	staged := map[cause.Cause]bool{}
	for _, group := range []map[string]incident{incidentsOfMisses, incidentsOfStoring, incidentsOfFailures} {
		for name, in := range group {
			staged[in.cause] = true
			if !testing.Short() || name == "Vary" || name == "analytics cookie" || name == "failing origin" {
				t.Run(name, in.run)
			}
		}
	}
	for _, c := range reportedCauses {
		if !staged[c] {
			t.Errorf("no incident has the cause %s", c)
		}
	}
}

// reportedCauses lists all causes that a report can have.
var reportedCauses = []cause.Cause{
	cause.New, cause.Expired, cause.Invalidated, cause.Evicted, cause.Variant, cause.ImpliedVariant, cause.MissingParts, cause.Unfilled, cause.Reloaded, cause.Stale,
	cause.NoStore, cause.Setting, cause.Unstorable, cause.FillFailed, cause.Bypass, cause.NotCached, cause.Credentials, cause.Personal,
	cause.OriginError, cause.ErrorResponse, cause.LoaderError, cause.Timeout, cause.CircuitOpen,
	cause.RedisError, cause.Limit, cause.Refused, cause.Invalid, cause.Canceled,
}
