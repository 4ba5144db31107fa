package routes_test

// This file runs the table of rules in producercases_test.go against everything that produces an HTTP response.

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

type producer string

const (
	httpLoader producer = "http loader"
	handler    producer = "fetch handler"
	scriptLoad producer = "load in JavaScript"
	wasmLoad   producer = "load in Wasm"
)

// loader returns the field of a namespace whose loader passes each request to an origin, and returns the response.
func (p producer) loader(t *testing.T, origin string) string {
	grants := fmt.Sprintf("settings: { origin: %[1]q }, allow: { http: %[1]q, networks: 127.0.0.0/8 }", origin)
	switch p {
	case handler:
		return fmt.Sprintf("{ js: { isolation: trusted, inline: 'export default { fetch: (request) => fetch(request) }' }, origin: %q, %s }", origin, grants)
	case scriptLoad:
		const script = `export const load = (key, ctx) => fetch(ctx.settings.origin + key, { headers: { ...ctx.headers }, redirect: "manual" })`
		return fmt.Sprintf("{ js: { isolation: trusted, inline: '%s' }, %s }", script, grants)
	case wasmLoad:
		prereq.Rust(t)
		dir := t.TempDir()
		servicetest.WriteFile(t, dir, "cocache.rs", servicetest.ReadFile(t, "../../../sdk/rust/cocache.rs"))
		servicetest.WriteFile(t, dir, "relay.rs", servicetest.ReadFile(t, "testdata/relay.rs"))
		servicetest.Shell{Dir: dir}.Run(t, "rustc", strings.Fields("--edition 2021 --target wasm32-unknown-unknown --crate-type cdylib -O -C strip=symbols relay.rs")...)
		return fmt.Sprintf("{ wasm: { file: %q }, %s }", filepath.Join(dir, "relay.wasm"), grants)
	case httpLoader:
	}
	return fmt.Sprintf("{ http: { origin: %q } }", origin)
}

// perUser is the field of a route whose responses are cached for each user.
func (p producer) perUser() string {
	if p == httpLoader {
		return "credentials: key"
	}
	return "loader-headers: [Authorization]"
}

// site is one case's part of an instance and of its origin.
type site struct {
	*testing.T
	in        *instance
	namespace string
	path      string // of the case's URLs

	mu      sync.Mutex
	answer  http.HandlerFunc // guarded by mu
	arrived int              // guarded by mu; requests to the origin
}

func TestEveryProducerFollowsTheRules(t *testing.T) {
	t.Parallel()
	for _, p := range []producer{httpLoader, handler, scriptLoad, wasmLoad} {
		t.Run(string(p), func(t *testing.T) {
			t.Parallel()
			testProducer(t, p)
		})
	}
}

func testProducer(t *testing.T, p producer) {
	var sites sync.Map // by the second segment of their paths
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		found, _ := sites.Load(strings.Split(r.URL.Path, "/")[2])
		if s, ok := found.(*site); ok {
			s.serveOrigin(w, r)
		}
	}))
	t.Cleanup(origin.Close)
	in := start(t, "listen: { proxy: { address: '127.0.0.1:0' }, http: { address: '127.0.0.1:0' } }\n"+embedded+fmt.Sprintf(`
routes:
  - { path: /plain/, namespace: plain }
  - { path: /user/, namespace: plain, %s }
  - { path: /brief/, namespace: brief }
  - { path: /breaker/, namespace: breaker }
namespaces:
  plain: { tags: true, codec: raw, ttl: 1h, loader: &loader %s }
  brief: { codec: raw, ttl: 100ms, stale-if-error: 1h, loader: *loader }
  breaker: { codec: raw, loads: { circuit-breaker: { failures: 2, cooldown: 1h } }, loader: *loader }
`, p.perUser(), p.loader(t, origin.URL)))

	for n, c := range producerCases {
		t.Run(c.rule, func(t *testing.T) { // one at a time, because some count the namespace's waiters and loads
			s := &site{T: t, in: in, namespace: strings.Replace(c.route, "user", "plain", 1), path: fmt.Sprintf("/%s/%d/", c.route, n)}
			sites.Store(fmt.Sprint(n), s)
			switch held, reason := c.holds(s), c.except[p]; {
			case !held && reason == "":
				t.Error("the rule does not hold")
			case held && reason != "":
				t.Errorf("the rule holds, so this is no reason for an exception: %s", reason)
			}
		})
	}
}

func (s *site) serveOrigin(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	s.arrived++
	answer, n := s.answer, s.arrived
	s.mu.Unlock()
	w.Header().Set("X-Number", fmt.Sprint(n))
	answer(w, r)
}

func (s *site) originIs(answer http.HandlerFunc) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.answer = answer
}

// sending returns an origin whose body repeats the request's target and user.
func sending(status int, headers ...string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		for _, line := range headers {
			name, value, _ := strings.Cut(line, ": ")
			w.Header().Add(name, value)
		}
		w.WriteHeader(status)
		_, _ = fmt.Fprint(w, r.RequestURI, " for ", r.Header.Get("Authorization"), r.Header.Get("X-Tenant-Id")) //nolint:gosec // no browser reads it
	}
}

func (s *site) requests() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.arrived
}

// get reads a URL below the case's path. The response's header X-Number identifies the origin's response.
func (s *site) get(rest string, headers ...string) servicetest.Response {
	r, err := servicetest.TryOn(noRedirects{http.DefaultTransport}, s.in.proxy, "GET "+s.path+rest, "", headers...)
	if err != nil {
		s.Error(err)
	}
	s.Logf("%s %q: %d %v %.80q", rest, headers, r.Status, r.Header, r.Body)
	return r
}

func sameResponse(a, b servicetest.Response) bool {
	return a.Header["X-Number"] != nil && a.Header.Get("X-Number") == b.Header.Get("X-Number")
}

// isStored reports whether a second client gets the response that the first has caused.
func (s *site) isStored(status int, headers ...string) bool {
	s.originIs(sending(status, headers...))
	rest := fmt.Sprint("stored", s.requests())
	return sameResponse(s.get(rest), s.get(rest))
}

func (s *site) invalidate(kind, name string) {
	s.in.call("DELETE", s.namespace+"/"+kind+"/"+url.PathEscape(name), "")
}

func (s *site) metric(name string) float64 {
	text := servicetest.Do(s, s.in.api, "GET /metrics", "").Body
	return servicetest.Sum(s, text, fmt.Sprintf("%s{cocache_namespace=%q}", name, s.namespace))
}

// together sends four requests, and lets the origin answer once all of them wait for one load.
func (s *site) together(answer http.HandlerFunc, headers ...string) []servicetest.Response {
	responses, release := make([]servicetest.Response, 4), make(chan struct{})
	s.originIs(func(w http.ResponseWriter, r *http.Request) {
		<-release
		answer(w, r)
	})
	rest := fmt.Sprint("together", s.requests())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer close(release)
	for i := range responses {
		clients.Go(func() { responses[i] = s.get(rest, headers...) })
	}
	servicetest.Eventually(s, "all requests wait", func() bool { return s.metric("cocache_load_waiters") == float64(len(responses)) })
	return responses
}

// distinct returns how many of the origin's responses the clients got. All must have that status and a body with that end.
func distinct(responses []servicetest.Response, status int, end string) int {
	numbers := map[string]bool{}
	for _, r := range responses {
		if r.Status != status || !strings.HasSuffix(r.Body, end) {
			return 0
		}
		numbers[r.Header.Get("X-Number")] = true
	}
	return len(numbers)
}
