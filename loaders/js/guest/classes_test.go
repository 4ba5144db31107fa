package guest_test

import (
	"context"
	"errors"
	"log/slog"
	"runtime"
	"testing"
	"weak"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/internal/guestresult"
	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/runtime/loader"
)

// TestFetchClasses has the behavior in which cocache differs from Node.js on purpose. tests/ecosystem/npm compares the rest.
func TestFetchClasses(t *testing.T) {
	for _, tt := range []struct{ name, body, want string }{
		{"headers behind a proxy", `return new Proxy(new Headers({ a: 1 }), {}).get("a")`, `"1"`},
		{"an heir of headers", `return [...Object.create(new Headers({ a: 1 }))]`, `[["a","1"]]`},
		{"a body behind a proxy", `return new Proxy(new Response("a"), {}).text()`, `"a"`},
		{"a fetched response behind a proxy", `return new Proxy(await fetch(key), {}).clone().status`, `200`},
		{"fetched headers behind a proxy", `return [...new Headers(new Proxy((await fetch(key)).headers, {}))]`, `[["etag","1"]]`},
		{"bound members", `const { text, headers: { get } } = await fetch(key); return [(await text()).length, get("ETag"), get("a b")]`, `[1024,"1",null]`},
		{"the head of a fetched response", `return Object.keys(await fetch(key))`, `["status","ok","url","statusText","redirected","type"]`},
		{"entries of ctx.fetch", `const pairs = (await ctx.fetch(key)).headers.entries(); return [pairs, pairs.next().value]`, `[[["etag","1"]],["etag","1"]]`},
		{"cf", `return new Request(new Request(key, { cf: { a: 1 } })).clone().cf`, `{"a":1}`},
		{"logging a prototype", `console.log(Headers.prototype, URL.prototype); return 1`, `1`},
		{"fresh prototypes", `const { get } = Headers.prototype; Headers.prototype.get = null; return typeof get`, `"function"`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := compileLoad(t, tt.body)
			for range 2 {
				if got := loadValue(t, s, &cannedHost{}, "http://origin.test/"); got != tt.want {
					t.Errorf("got %s, want %s", got, tt.want)
				}
			}
		})
	}
}

// holdingHost keeps the body of each response, as the service does with a large one.
type holdingHost struct {
	guest.Host
	bodies []weak.Pointer[guestresult.Held]
}

func (h *holdingHost) Fetch(context.Context, capability.FetchRequest) (capability.FetchResponse, error) {
	held := &guestresult.Held{ID: 1, Load: func() ([]byte, error) { return []byte("1"), nil }}
	h.bodies = append(h.bodies, weak.Make(held))
	return capability.FetchResponse{Status: 200, Held: held}, nil
}

func TestPooledRuntimeDropsReturnedBodies(t *testing.T) {
	s, h := compileLoad(t, `return fetch(key)`), &holdingHost{}
	s.Pooled, s.MaxOutput = &guest.PooledState{}, 1<<20
	for range 3 {
		loadValue(t, s, h, "http://origin.test/")
	}
	runtime.GC()
	if h.bodies[0].Value() != nil {
		t.Error("the runtime still refers to the body of its first call")
	}
	runtime.KeepAlive(s)
}

// countingExpiringHost ends the call at the script's first log line, and counts the lines.
type countingExpiringHost struct {
	expiringHost
	lines int
}

func (h *countingExpiringHost) Log(context.Context, slog.Level, string) {
	h.lines++
	h.cancel()
}

// Only native functions run between the two log lines, so the engine cannot notice the interrupt.
func TestLoopsOfClassesNoticeTheEndOfTheCall(t *testing.T) {
	for name, body := range map[string]string{
		"sort": `const params = new URLSearchParams("b&a"), { call } = Function.prototype;
			[log, params.sort.bind(params), log].forEach(call, call)`,
		"record of headers": `const member = { enumerable: true, get: log };
			new Headers(Object.defineProperties({}, { a: member, b: member }))`,
	} {
		ctx, cancel := context.WithCancel(t.Context())
		h := &countingExpiringHost{expiringHost: expiringHost{cancel: cancel}}
		_, err := compileLoad(t, `const log = ctx.log.info.bind(ctx.log, "a");`+body).Run(ctx, h, guest.Call{Requests: []loader.Request{{}}})
		if !errors.Is(err, context.Canceled) || h.lines != 1 {
			t.Errorf("%s: error %v after %d lines, want context.Canceled after 1", name, err, h.lines)
		}
	}
}

// The parser joins a path's segments one by one, which is quadratic.
func TestPathnameIsJoinedOnce(t *testing.T) {
	allocations := func(segments string) float64 {
		return testing.AllocsPerRun(1, freshCall(t, `load() {
			const url = new URL("http://a.test" + "/a".repeat(`+segments+`))
			for (let i = 0; i < 1000; i++) url.pathname
			return 1 }`))
	}
	if short, long := allocations("20"), allocations("100"); long > 1.5*short {
		t.Errorf("%v allocations for a long path, and %v for a short one", long, short)
	}
}

// Each conversion of a text that is not ASCII allocates a copy.
func TestLongParameterIsConvertedOnce(t *testing.T) {
	allocatedBytes := func(rounds string) uint64 {
		call := freshCall(t, `load() {
			const params = new URLSearchParams({ a: "é".repeat(20000), b: "ö".repeat(20000) })
			for (let i = 0; i < `+rounds+`; i++) params.get("a").length + params.get("b").length
			return 1 }`)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		call()
		runtime.ReadMemStats(&after)
		return after.TotalAlloc - before.TotalAlloc
	}
	if once, often := allocatedBytes("1"), allocatedBytes("200"); often > 2*once {
		t.Errorf("%d bytes for 200 rounds, want at most twice the %d for one", often, once)
	}
}

func TestFetchedHeadersInstallLittle(t *testing.T) {
	allocations := func(member string) float64 {
		return testing.AllocsPerRun(3, freshCall(t, `async load() { return (await fetch("http://origin.test/")).`+member+` }`))
	}
	if head, headers := allocations("status"), allocations(`headers.get("etag")`); headers > 1.25*head {
		t.Errorf("%v allocations with a header, want at most a quarter more than the %v without", headers, head)
	}
}

// The first of typicalCalls is a load function, and the others are fetch handlers with about the same work.
var typicalCalls = []struct{ name, method string }{
	{"load", `async load(key, ctx) { return { key, data: await (await ctx.fetch("http://origin.test/" + key)).json() } }`},
	{"constant", `fetch() { return new Response("a") }`},
	{"json", `async fetch(request) {
		const { pathname } = new URL(request.url)
		const data = await (await fetch("http://origin.test" + pathname)).json()
		return Response.json({ pathname, data }, { headers: { "cache-control": "max-age=60" } }) }`},
	{"proxy", `async fetch(request) {
		const url = new URL(request.url)
		url.hostname = "origin.test"
		const fetched = await fetch(new Request(url, request)), response = new Response(fetched.body, fetched)
		response.headers.set("cache-control", "max-age=60")
		return response }`},
}

// freshCall returns a function that calls the only method of a script in a fresh runtime.
func freshCall(t testing.TB, method string) func() {
	program, err := guest.Compile("a.js", []byte("export default {"+method+"}"))
	if err != nil {
		t.Fatal(err)
	}
	s := &guest.Script{Program: program, Codec: "json", MaxOutput: 1 << 20}
	call := guest.Call{Requests: []loader.Request{{Key: "items/1"}}, URL: "http://cache.test/items/1"}
	return func() {
		if _, err := s.Run(t.Context(), &cannedHost{}, call); err != nil {
			t.Fatal(err)
		}
	}
}

// A call that installs the classes for streams or events allocates several times as much.
func TestHandlersInstallLittle(t *testing.T) {
	load := testing.AllocsPerRun(3, freshCall(t, typicalCalls[0].method))
	for _, handler := range typicalCalls[1:] {
		if got := testing.AllocsPerRun(3, freshCall(t, handler.method)); got > 4*load {
			t.Errorf("%s: %v allocations, want at most four times the %v of a load function", handler.name, got, load)
		}
	}
}

func BenchmarkHandler(b *testing.B) {
	for _, bb := range typicalCalls {
		b.Run(bb.name, func(b *testing.B) {
			call := freshCall(b, bb.method)
			b.ReportAllocs()
			for b.Loop() {
				call()
			}
		})
	}
}
