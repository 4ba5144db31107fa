package compat_test

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/pgtest"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/released"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// testSDKs runs loaders that were built with a release's SDKs. They are the fixtures of its own tests, so its packages
// loaders/loadertest and loaders/wasm describe their keys.
func testSDKs(t *testing.T, release released.Release, binary string) {
	parallel(t, "process", func(t *testing.T) {
		prereq.Linux(t)
		program := release.Program(t, "loaders/process/testdata/plugin-go")
		code := fmt.Sprintf(`process: { file: %q, sha256: %q }`, program, checksum(t, program))
		checkResults(startFixture(t, binary, code, ""))
	})
	parallel(t, "sandboxed", func(t *testing.T) {
		database := pgtest.Start(t)
		run := func(t *testing.T, engine, file string) instance {
			origin := startEchoOrigin(t)
			code := fmt.Sprintf("%s: { file: %q }", engine, file)
			i := startFixture(t, binary, code, fmt.Sprintf(fixtureGrants, origin, database.URL))
			checkResults(i)
			checkHostCalls(i, origin)
			if engine == "wasm" && release.AtLeast("0.6.0") {
				checkRequestOptions(i, origin)
			}
			return i
		}
		for _, language := range []string{"assemblyscript", "c", "rust"} {
			parallel(t, language, func(t *testing.T) {
				checkModule(run(t, "wasm", committedModule(t, release, "loaders/wasm/testdata/guest-"+language)))
			})
		}
		parallel(t, "go", func(t *testing.T) {
			checkModule(run(t, "wasm", release.Module(t, "loaders/wasm/testdata/guest-go")))
		})
		parallel(t, "script", func(t *testing.T) {
			i := run(t, "js", bundledScript(t, release, fixtureScript))
			i.wantValue("query/"+fixtureQuery, `[{"n":7,"list":["a\"b",null]}]`)
		})
	})
	if release.AtLeast("0.6.0") {
		parallel(t, "built-in modules", func(t *testing.T) { testBuiltInModules(t, release, binary) })
	}
}

// fixtureGrants ends testdata/sdk.yaml.
const fixtureGrants = `
      allow: { http: [%q], networks: [127.0.0.0/8], namespaces: [orgs], databases: [main] }
databases:
  main: { url: %q, limits: { timeout: 1m } }
routes:
  - { path: "/{key}", namespace: fixture, key: "{key}", loader-headers: [X-User] }
`

func startFixture(t *testing.T, binary, code, grants string) instance {
	t.Helper()
	config := strings.ReplaceAll(servicetest.ReadFile(t, "testdata/sdk.yaml"), "js: {}", code) + grants
	p := launch(t, binary, servicetest.WriteFile(t, t.TempDir(), "config.yaml", config), "REDIS="+redistest.Start(t).Addr)
	p.running.AwaitReady(t)
	return p.instance
}

func checksum(t *testing.T, path string) string {
	t.Helper()
	return fmt.Sprintf("%x", sha256.Sum256([]byte(servicetest.ReadFile(t, path))))
}

// committedModule returns the module in a directory of a release, after checking that it was built from its SDK.
func committedModule(t *testing.T, release released.Release, dir string) string {
	t.Helper()
	dir = filepath.Join(release.Source(t), dir)
	sums := servicetest.ReadFile(t, filepath.Join(dir, "sources.sha256"))
	if !strings.Contains(sums, "/sdk/") {
		t.Fatalf("the sources of %s include no SDK", dir)
	}
	for line := range strings.Lines(sums) {
		sum, name, _ := strings.Cut(strings.TrimSpace(line), "  ")
		if checksum(t, filepath.Join(dir, name)) != sum {
			t.Fatalf("the module in %s was not built from the released %s", dir, name)
		}
	}
	return filepath.Join(dir, "guest.wasm")
}

// fixtureScript adds the keys that only the modules among the fixtures have.
const fixtureScript = `
import fixture from "./fixture.ts"
export const keys = "bytes"
export const loadAll = fixture.loadAll
export async function load(key, ctx) {
  const [, verb, rest] = /^([^/]*)\/?(.*)$/s.exec(new TextDecoder().decode(key))
  const post = async () => {
    const response = await ctx.fetch(rest, { method: "POST", headers: { "X-Word": "hello" }, body: "body" })
    return response.status + " " + await response.text() + "\n"
  }
  switch (verb) {
    case "secret": return ctx.secrets[rest] ?? null
    case "header": return ctx.headers["x-user"] ?? null
    case "type": return ctx.bytes("x", { contentType: "image/png" })
    case "post": return (await Promise.all([post(), post()])).join("")
    case "respond": return new Response("tea\n\npot", { status: 418, headers: { "x-word": rest } })
    case "query":
      const rows = await ctx.query("main", rest, [7, null, new Uint8Array([0, 255]), ['a"b', null]])
      return JSON.stringify(rows.map(({ n, list }) => ({ n, list })))
  }
  return fixture.load(key, ctx)
}`

// builtInScript uses modules of Node.js, which a bundle does not contain.
const builtInScript = `
import { AsyncLocalStorage } from "node:async_hooks"
import { Buffer } from "node:buffer"
import { createHash } from "node:crypto"
import { Readable } from "node:stream"
const storage = new AsyncLocalStorage()
export async function load(key, ctx) {
  switch (key) {
    case "async_hooks": return storage.run("kept", () => ctx.sleep(1).then(() => storage.getStore()))
    case "buffer": return Buffer.from("abc").toString("base64")
    case "crypto": return createHash("sha256").update("abc").digest("hex")
    case "stream":
      let text = ""
      for await (const chunk of Readable.from(["a", "b"])) text += chunk
      return text
    case "fallback": try { return new Intl.ListFormat("xx").format([]) } catch { return "hidden" }
  }
}`

// testBuiltInModules runs a bundle that relies on the service for its imports.
func testBuiltInModules(t *testing.T, release released.Release, binary string) {
	i := startFixture(t, binary, fmt.Sprintf("js: { file: %q }", bundledScript(t, release, builtInScript)), "")
	i.wantValue("async_hooks", "kept")
	i.wantValue("buffer", "YWJj")
	i.wantValue("crypto", fmt.Sprintf("%x", sha256.Sum256([]byte("abc"))))
	i.wantValue("stream", "ab")
	if release.AtLeast("0.7.0") {
		i.wantValue("fallback", "hidden")
	} else { // its build has added "use no fallbacks"
		i.expect(answers(fixturePath("fallback"), http.StatusBadGateway, `"loader-failed"`))
	}
}

// bundledScript returns a bundle that the release's command has built.
func bundledScript(t *testing.T, release released.Release, script string) string {
	t.Helper()
	dir := t.TempDir()
	fixture := filepath.Join(release.Source(t), "loaders/js/testdata/fixture.ts")
	servicetest.WriteFile(t, dir, "fixture.ts", servicetest.ReadFile(t, fixture))
	servicetest.WriteFile(t, dir, "loader.js", script)
	servicetest.Shell{Dir: dir}.Run(t, release.Binary(t), "loader", "build", "loader.js", "-o", "bundle.js")
	return filepath.Join(dir, "bundle.js")
}

// startEchoOrigin starts an origin that answers with the method, the field X-Word and the body of a request.
// Its other paths are for checkRequestOptions.
func startEchoOrigin(t *testing.T) string {
	mux := http.NewServeMux()
	mux.Handle("/moved", http.RedirectHandler("/", http.StatusFound))
	mux.HandleFunc("/slow", func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	mux.HandleFunc("/grpc", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "message")
		w.Header().Set(http.TrailerPrefix+"Grpc-Status", "5")
	})
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.Header().Set("X-Answer", "yes")
		w.WriteHeader(http.StatusAccepted)
		_, _ = fmt.Fprintf(w, "%s %s %s", r.Method, r.Header.Get("X-Word"), body)
	})
	server := httptest.NewUnstartedServer(mux)
	server.Config.Protocols = new(http.Protocols)
	server.Config.Protocols.SetHTTP1(true)
	server.Config.Protocols.SetUnencryptedHTTP2(true) // for gRPC
	server.Start()
	t.Cleanup(server.Close)
	return server.URL
}

func fixturePath(key string) string { return "fixture/keys/" + url.PathEscape(key) }

func fixtureKey(key, contains string) exchange { return get(fixturePath(key), contains) }

// wantValue checks the whole value of a key.
func (i instance) wantValue(key, want string) {
	i.t.Helper()
	if got := i.expect(fixtureKey(key, "")).Body; got != want {
		i.t.Errorf("%s = %.200q, want %.200q", key, got, want)
	}
}

// wantField checks a header field of the response.
func (i instance) wantField(e exchange, name, want string) {
	i.t.Helper()
	if got := i.expect(e).Header.Get(name); got != want {
		i.t.Errorf("%s: %s = %q, want %q", e.request, name, got, want)
	}
}

// checkResults covers what every kind of loader can do.
func checkResults(i instance) {
	t := i.t
	i.await(fixtureKey("echo/started", "started")) // a plug-in may start after the service
	i.await(get("versioned/keys/version", "x"))
	i.wantField(get("versioned/keys/version", "x"), "Cocache-Version", "18446744073709551615")
	i.wantValue("echo/\x01\xff(", "\x01\xff(")
	i.wantValue("empty", "")
	i.wantValue("setting/table", "users")
	i.wantValue("secret/api-key", "open-sesame")
	i.wantValue("background", "false")
	i.wantValue("sleep/1", "slept")
	large := make([]byte, 100_000)
	for n := range large {
		large[n] = byte(n % 251)
	}
	i.wantValue("size/100000", string(large))
	i.expect(
		absent(fixturePath("absent")), absent(fixturePath("setting/none")), absent(fixturePath("secret/none")),
		answers(fixturePath("error"), http.StatusBadGateway, "no such luck"),
		answers(fixturePath("error"), http.StatusBadGateway, `"loaderCode":"E_LUCK"`),
	)
	i.wantField(answers(fixturePath("retry"), http.StatusServiceUnavailable, `"loader-retry"`), "Retry-After", "3")

	i.wantValue("log/hear, hear", "ok")
	i.await(get("fixture/logs", `"message":"hear, hear"`))

	began := time.Now()
	left, err := strconv.Atoi(i.expect(fixtureKey("ttl", "x")).Header.Get("Cocache-TTL"))
	if err != nil || left > 300 || float64(left) < 299-time.Since(began).Seconds() {
		t.Errorf("a value with a TTL of 5 minutes has %d s left: %v", left, err)
	}
	i.wantField(fixtureKey("ttl-forever", "x"), "Cocache-TTL", "forever")
	notCached := func(key string) exchange {
		return answers(fixturePath(key), http.StatusGatewayTimeout, `"not-cached"`).with("Cache-Control: only-if-cached")
	}
	i.expect(fixtureKey("no-store", "x"), notCached("no-store"))

	i.expect(fixtureKey("tags/a,b", "x"), fixtureKey("tags/a,c", "x"), absent(fixturePath("absent-tags/b")))
	i.await(absent(fixturePath("absent-tags/b")).with("Cache-Control: only-if-cached"))
	i.expect(write("DELETE fixture/tags/b", "", ""), notCached("tags/a,b"), notCached("absent-tags/b"))
	i.await(fixtureKey("tags/a,c", "x").with("Cache-Control: only-if-cached"))

	// Only the batch function takes "leave-out" for absent. A single load of that key fails.
	const keys = `{"keys":["echo/one","leave-out","nonexistent","echo/two"]}`
	type item struct {
		Status int
		Value  struct{ B64 []byte }
	}
	var got []string
	batch := i.expect(exchange{request: "POST fixture/batch/get", body: keys, status: http.StatusOK})
	for _, item := range decode[struct{ Items []item }](t, batch).Items {
		got = append(got, fmt.Sprintf("%d %s", item.Status, item.Value.B64))
	}
	if want := []string{"200 one", "404 ", "502 ", "200 two"}; !slices.Equal(got, want) {
		t.Errorf("batch = %q, want %q", got, want)
	}
}

// checkHostCalls covers what a process plug-in cannot do.
func checkHostCalls(i instance, origin string) {
	i.wantValue("fetch/"+origin+"/", "GET  ")
	i.wantValue("post/"+origin+"/", "202 POST hello body\n202 POST hello body\n")
	i.expect(write("PUT orgs/keys/7", "Acme", "Content-Type: text/plain"), absent(fixturePath("get/none")))
	i.wantValue("get/7", "Acme")
	i.expect(get("/header", "ada").with("X-User: ada"))
	i.wantField(fixtureKey("type", "x"), "Content-Type", "image/png")
	i.wantField(answers(fixturePath("respond/earl"), http.StatusTeapot, "tea\n\npot"), "X-Word", "earl")
}

// checkRequestOptions covers the functions that a Wasm module can import from 0.6.0 on.
func checkRequestOptions(i instance, origin string) {
	i.wantValue("impatient/"+origin+"/slow", "fallback")
	i.wantValue("follow/"+origin+"/moved", "202 ")
	i.wantValue("manual/"+origin+"/moved", "302 /")
	i.wantValue("error/"+origin+"/", "202 ")
	i.expect(answers(fixturePath("error/"+origin+"/moved"), http.StatusBadGateway, `"loader-failed"`))
	i.wantValue("grpc/s"+origin+"/grpc", "5 message")
}

// fixtureQuery gets the parameters 7, NULL, two bytes and an array.
const fixtureQuery = "select $1::int as n, $2::text as nothing, $3::bytea as blob, $4::text[] as list"

// checkModule covers the remaining functions that a Wasm module can import.
func checkModule(i instance) {
	i.wantValue("query/"+fixtureQuery, "n nothing blob list 3(5(7)0()2(\x00\xff)3(1(a\"b)0()))")
	if random := i.expect(fixtureKey("random", "")).Body; len(random) != 16 || random == string(make([]byte, 16)) {
		i.t.Errorf("random = %x, want 16 random bytes", random)
	}
	began := time.Now()
	deadline, err := strconv.ParseInt(i.expect(fixtureKey("deadline", "")).Body, 10, 64)
	left := time.UnixMilli(deadline).Sub(began)
	if err != nil || left < 4*time.Minute || left > 5*time.Minute+time.Since(began) {
		i.t.Errorf("the deadline is in %s, want the timeout of 5 minutes: %v", left, err)
	}
	const trace = "0af7651916cd43dd8448eb211c80319c"
	i.expect(fixtureKey("traceparent", trace).with("Traceparent: 00-" + trace + "-b7ad6b7169203331-01"))
}
