package host_test

import (
	"crypto/sha256"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cocache/cocache/host"
	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
	"github.com/cocache/cocache/tests/support/servicetest/inprocess"
)

const sampleConfig = `version: 1
listen: { http: { address: "127.0.0.1:0" }, proxy: { address: "127.0.0.1:0", hosts: [shop.example] } }
redis: { mode: embedded, command-timeout: 30s }
deploy: { key: 0123456789abcdef, dir: %q, max-per-minute: 100 }
auth:
  tokens:
    app: { sha256: "%x", scopes: [read, write, deploy], namespaces: "*" }
    ci: { sha256: "%x", scopes: deploy, namespaces: "*" }
defaults: { ttl: 1h, tags: true, loads: { queue-wait: 30s, max-backoff: 1m, circuit-breaker: { failures: 1, cooldown: 1m } }, loader: { limits: { timeout: 30s } } }
namespaces:
  u: { loader: { deployable: true, js: { state: pooled }, allow: { http: %[4]q, networks: 127.0.0.0/8 } } }
  other: { loader: { deployable: true } }
routes:
  - { path: /, namespace: u }
`

// serveForSamples starts an instance whose namespace u may fetch from origin.
func serveForSamples(t *testing.T, origin string) loggingInstance {
	text := fmt.Sprintf(sampleConfig, t.TempDir(), sha256.Sum256([]byte("app")), sha256.Sum256([]byte("ci")), origin)
	cfg, err := config.Load("config.yaml", strings.NewReader(text), nil)
	if err != nil {
		t.Fatal(err)
	}
	h, _ := inprocess.Serve(t, cfg, host.Options{Logger: slog.New(slog.DiscardHandler), Worker: worker})
	return loggingInstance{h, t}
}

func serveWithoutOrigin(t *testing.T) loggingInstance {
	unused := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(unused.Close)
	return serveForSamples(t, unused.URL)
}

type sampleCounts struct{ Sampled, Equal, Different, Volatile, Failed, Skipped, LostTags int }

type sampleResponse struct {
	servicetest.Response `json:"-"`

	Warnings []string
	Sample   struct {
		sampleCounts
		Paths    map[string]int
		Examples []struct{ Key string }
	}
}

func (i loggingInstance) sample(token, path, code, contentType string) sampleResponse {
	got := servicetest.Do(i.t, i.Addr("http"), "POST /v1/namespaces/u/deployments"+path+"&rate=10000", code, contentType, "Authorization: Bearer "+token)
	r := servicetest.Decode[sampleResponse](i.t, got.Body)
	r.Response = got
	return r
}

// The versions of a loader. The faulty one changes a field, loses its tags or throws if a key starts with f, t or e.
const (
	original = iota
	refactored
	faulty
)

func sampledScript(entry string) func(*testing.T, int) string {
	return func(_ *testing.T, version int) string {
		return fmt.Sprintf(`function user(key) {
			const fault = %t && key[0], at = Date.now(), name = fault === "f" ? null : "Ada"
			if (fault === "e") throw new Error("no row " + key)
			return { value: %t ? { name, at } : { at, name }, tags: fault === "t" ? [] : ["org"] }
		}
		`, version == faulty, version == refactored) + entry
	}
}

var (
	sampledFunction = sampledScript(`export function load(key, ctx) { const u = user(key); return ctx.value(u.value, { tags: u.tags }) }`)
	sampledHandler  = sampledScript(`export default { fetch(request) {
		const u = user(new URL(request.url).pathname.slice(1))
		return Response.json(u.value, { headers: { "Cache-Control": "max-age=3600", "Cache-Tag": u.tags.join() } })
	} }`)
)

func sampledModule(t *testing.T, version int) string {
	prereq.Program(t, "wasm-ld", "install the package lld")
	prereq.Program(t, "clang", "install the package clang")
	servicetest.DependOnSources(t)
	file := filepath.Join(t.TempDir(), "loader.wasm")
	clang := exec.CommandContext(t.Context(), "clang", "--target=wasm32", "-nostdlib", "-ffreestanding", "-O1", "-mbulk-memory", "-I../sdk/c",
		"-Wl,--no-entry", fmt.Sprintf("-DVERSION=%d", version), "-o", file, "testdata/sampled.c")
	if out, err := clang.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return servicetest.ReadFile(t, file)
}

func TestSampleFindsFaultsInOneKeyOfTwenty(t *testing.T) {
	for name, engine := range map[string]struct {
		code        func(*testing.T, int) string
		contentType string
	}{
		"wasm": {sampledModule, moduleType}, "function": {sampledFunction, scriptType}, "handler": {sampledHandler, scriptType},
	} {
		if testing.Short() && name != "wasm" {
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			i := serveWithoutOrigin(t)
			i.send("http", "app", "POST u/deployments", engine.code(t, original), engine.contentType)
			for n := range 1000 {
				i.send("http", "app", fmt.Sprintf("GET u/keys/%c%d", "ftek"[min(n%20, 3)], n), "")
			}
			got := i.sample("app", "?sample=1000", engine.code(t, faulty), engine.contentType)
			s := got.Sample
			missed := 1000 - s.Sampled // a busy machine may run out of time
			for fault, found := range map[string]int{"field": s.Paths["/name"], "tags": s.LostTags, "exception": s.Failed} {
				if found > 50 || found < max(1, 50-missed) {
					t.Errorf("%s: found %d of 50 faults in %d keys", fault, found, s.Sampled)
				}
			}
			if got.Status != 422 || s.Different != s.Paths["/name"]+s.LostTags || s.Skipped+s.Volatile > 0 || len(s.Examples) != 5 ||
				!strings.Contains(strings.Join(got.Warnings, ""), "lacks tags") {
				t.Errorf("the faulty code got %d %s", got.Status, got.Body)
			}
			got = i.sample("app", "?sample=1000&same=true", engine.code(t, refactored), engine.contentType)
			if got.Status != 201 || got.Sample.Equal != got.Sample.Sampled {
				t.Errorf("the refactoring got %d %s", got.Status, got.Body)
			}
		})
	}
}

func TestSampleLeavesNoTrace(t *testing.T) {
	t.Parallel()
	i := serveWithoutOrigin(t)
	// The live code fails on the keys that were written, so a sample could feed the backoff through either version.
	i.send("http", "app", "POST u/deployments", `export function load(key) { if (key.startsWith("written")) throw new Error("down"); return "live" }`, scriptType)
	for n := range 50 {
		i.send("http", "app", fmt.Sprint("GET u/keys/read", n), "")
		i.send("http", "app", fmt.Sprint("PUT u/keys/written", n), `"written"`, "Content-Type: application/json")
	}
	got := i.sample("app", "?sample=100", `export function load(key) { if (key !== "read0") throw new Error("broken"); return "new" }`, scriptType)
	if want := (sampleCounts{Sampled: 100, Different: 1, Failed: 49, Skipped: 50}); got.Sample.sampleCounts != want {
		t.Fatalf("got %s, want %+v", got.Body, want)
	}
	if body := i.send("http", "app", "GET u/keys/read0", "", "Cache-Control: max-age=0"); body != `"live"` {
		t.Errorf("the cache has %s", body)
	}
	i.send("http", "app", "GET u/keys/read1", "", "Cache-Control: no-cache") // a backoff or an open breaker would refuse this load
	i.send("http", "app", "GET u/keys/unread", "")
}

func TestSampleShowsOnlyCountsWithoutTheReadScope(t *testing.T) {
	t.Parallel()
	i := serveWithoutOrigin(t)
	i.send("http", "app", "POST u/deployments", `export function load(key, ctx) { return ctx.value({ [key]: "private" }, { tags: [key] }) }`, scriptType)
	i.send("http", "app", "GET u/keys/private-a", "")
	i.send("http", "app", "GET u/keys/private-b", "")
	const code = `export function load(key) { console.log(key); if (key.endsWith("a")) throw new Error(key); return { [key]: key } }`
	if got := i.sample("app", "?sample=2", code, scriptType); got.Sample.Paths["/private-b"] != 1 || len(got.Sample.Examples) != 2 {
		t.Errorf("with the read scope: %s", got.Body)
	}
	got := i.sample("ci", "?sample=2", code, scriptType)
	if want := (sampleCounts{Sampled: 2, Different: 1, Failed: 1, LostTags: 1}); got.Sample.sampleCounts != want || len(got.Warnings) != 1 || strings.Contains(got.Body, "private") {
		t.Errorf("without the read scope: %s", got.Body)
	}
	i.send("http", "ci", "POST u/deployments?try=last", code, scriptType)
	var log string
	servicetest.Eventually(t, "the later trial is logged", func() bool {
		log = i.send("http", "ci", "GET u/logs", "")
		return strings.Contains(log, "last")
	})
	if strings.Contains(log, "private") {
		t.Errorf("the log has sampled keys: %s", log)
	}
}

func TestRollbackCancelsASample(t *testing.T) {
	t.Parallel()
	held := make(chan struct{})
	origin := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		close(held)
		<-r.Context().Done()
	}))
	t.Cleanup(origin.Close)
	i := serveForSamples(t, origin.URL)
	for _, version := range []string{"1", "2"} {
		i.send("http", "app", "POST u/deployments", "export const load = () => "+version, scriptType)
		i.send("http", "app", "POST other/deployments", "export const load = () => "+version, scriptType)
	}
	i.send("http", "app", "GET u/keys/k", "")
	sampled := make(chan servicetest.Response, 1)
	go func() {
		got, _ := servicetest.Try(i.Addr("http"), "POST /v1/namespaces/u/deployments?sample=1", // an error leaves the status 0
			fmt.Sprintf("export const load = () => fetch(%q)", origin.URL), scriptType, "Authorization: Bearer app")
		sampled <- got
	}()
	<-held
	i.send("http", "app", "POST other/deployments/rollback", "")
	if len(sampled) > 0 {
		t.Fatal("the rollback of another namespace has waited for the sample, or ended it")
	}
	i.send("http", "app", "POST u/deployments/rollback?invalidate=true&sample=1", "")
	if got := <-sampled; got.Status != http.StatusConflict || !strings.Contains(got.Body, "overtaken this one") {
		t.Errorf("the sample got %d %s", got.Status, got.Body)
	}
	if body := i.send("http", "app", "GET u/keys/k", ""); body != "1" {
		t.Errorf("got %s after the rollback", body)
	}
}

func TestSampleAsksAHandlerForTheVisitorsHost(t *testing.T) {
	t.Parallel()
	i := serveWithoutOrigin(t)
	const handler = `export default { fetch(request) {
		const url = new URL(request.url), headers = { "Cache-Control": url.pathname === "/logout" ? "no-store" : "max-age=3600" }
		return Response.json({ shop: url.host === "shop.example" ? %d : 0 }, { headers })
	} }`
	i.send("http", "app", "POST u/deployments", fmt.Sprintf(handler, 1), scriptType)
	i.send("proxy", "", "GET /page", "", "Host: shop.example")
	i.send("proxy", "", "GET /logout", "", "Host: shop.example")
	got := i.sample("app", "?sample=10", fmt.Sprintf(handler, 2), scriptType)
	if s := got.Sample; s.Sampled-s.Skipped != 1 || !maps.Equal(s.Paths, map[string]int{"/shop": 1}) {
		t.Errorf("got %s", got.Body)
	}
}

func TestSampleVerdicts(t *testing.T) {
	t.Parallel()
	i := serveWithoutOrigin(t)
	expect := func(query, value string, status int, text string) {
		t.Helper()
		if got := i.sample("app", query, "export const load = () => "+value, scriptType); got.Status != status || !strings.Contains(got.Body, text) {
			t.Errorf("%s: got %d %s, want %d with %s", query, got.Status, got.Body, status, text)
		}
	}
	expect("?sample=1001", "1", 400, "from 1 to 1000")
	expect("?same=true", "1", 400, "same and rate need it")
	expect("?sample=10&same=true", "1", 422, "compared nothing")
	expect("?sample=10", "1", 201, "compared nothing")
	i.send("http", "app", "GET u/keys/k", "")
	expect("?sample=10&same=true", "2", 422, "other results for 1 of 1")
	expect("?sample=10&dry-run=true", "2", 200, `"paths":{"value":1}`)
}
