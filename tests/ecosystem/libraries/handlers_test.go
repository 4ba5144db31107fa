package libraries

// This file compares small fetch handlers with workerd: what a visitor gets, and what the origin is asked.

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// The listener has neither TLS nor trusted proxies. The timeouts allow for a busy machine.
const handlerServiceConfig = `
version: 1
listen:
  http: { address: "${HTTP}" }
  admin: { address: "${ADMIN}" }
  proxy: { address: %[1]q, hosts: [shop.test, www.shop.test, other.test] }
shutdown: { delay: 0s }
routes: [{ path: /, namespace: app }]
namespaces:
  app:
    lease-ttl: 1m
    loads: { timeout: 30s }
    loader:
      js: { file: app.bundle.js, state: %[2]s }
      limits: { timeout: 30s }
      settings: { origin: %[3]q }
      allow: { http: %[3]q, networks: 127.0.0.0/8 }
      %[4]s
`

// The service "outbound" does what allow.http and loader.origin do. It can reach only the origin.
const handlerWorkerdConfig = `using Workerd = import "/workerd/workerd.capnp";
const config :Workerd.Config = (
  services = [
    (name = "main", worker = (
      modules = [(name = "main", esModule = embed "worker.js")],
      bindings = [(name = "origin", text = "http://%[1]s")],
      compatibilityDate = "2026-12-01",
      compatibilityFlags = ["nodejs_compat"],
      globalOutbound = "outbound",
    )),
    (name = "outbound", worker = (
      modules = [(name = "main", esModule = "export default { fetch(request, env) { const { host } = new URL(request.url);"
        "if (host === '%[1]s' || %[2]t && host.endsWith('.test')) return env.origin.fetch(request); throw new Error('refused') } }")],
      bindings = [(name = "origin", service = "origin")],
      compatibilityDate = "2026-12-01",
    )),
    (name = "origin", external = (address = "%[1]s", http = (forwardedProtoHeader = "X-Forwarded-Proto"))),
  ],
  sockets = [(name = "http", address = "%[3]s", http = (forwardedProtoHeader = "X-Forwarded-Proto"), service = "main")],
);
`

// A handlerCase is a file in testdata/handlers.txtar.
type handlerCase struct {
	source    string
	visits    []string // URLs
	hasOrigin bool     // requests to the handler's own host go to the origin
	isPooled  bool
}

func TestHandlers(t *testing.T) {
	t.Parallel()
	archive, err := txtar.ParseFile("testdata/handlers.txtar")
	if err != nil || len(archive.Files) == 0 {
		t.Fatalf("read the handlers: %v", err)
	}
	binary, modules := servicetest.Build(t), prereq.NodeModules(t, ".")
	for _, file := range archive.Files {
		t.Run(strings.TrimSuffix(file.Name, ".js"), func(t *testing.T) {
			t.Parallel()
			c := parseHandlerCase(t, string(file.Data))
			want := c.transcript(t, func(origin string) string { return c.startOnWorkerd(t, modules, origin) })
			got := c.transcript(t, func(origin string) string { return c.startInCocache(t, binary, origin) })
			if got != want {
				t.Errorf("on workerd:\n%s\nin cocache:\n%s", want, got)
			}
		})
	}
}

func parseHandlerCase(t *testing.T, source string) handlerCase {
	c := handlerCase{source: source, hasOrigin: true}
	for line := range strings.Lines(source) {
		switch directive, arguments, _ := strings.Cut(strings.TrimSpace(line), " "); directive {
		case "//visit":
			c.visits = append(c.visits, strings.Fields(arguments)...)
		case "//no-origin":
			c.hasOrigin = false
		case "//pooled":
			c.isPooled = true
		}
	}
	if len(c.visits) == 0 {
		t.Fatal("the handler has no //visit")
	}
	return c
}

func (c handlerCase) startOnWorkerd(t *testing.T, modules, origin string) (address string) {
	script := bundleForWorkerd(t, servicetest.WriteFile(t, t.TempDir(), "app.js", c.source))
	return startWorkerd(t, modules, script, func(address string) string {
		return fmt.Sprintf(handlerWorkerdConfig, strings.TrimPrefix(origin, "http://"), c.hasOrigin, address)
	})
}

func (c handlerCase) startInCocache(t *testing.T, binary, origin string) (address string) {
	shell := servicetest.Shell{Dir: t.TempDir(), Env: []string{"CACHE_DIRECTORY=" + t.TempDir()}}
	entry := servicetest.WriteFile(t, shell.Dir, "app.js", c.source)
	shell.Run(t, binary, "loader", "build", entry, "--output", filepath.Join(shell.Dir, "app.bundle.js"))
	state, originField := "fresh", ""
	if c.isPooled {
		state = "pooled"
	}
	if c.hasOrigin {
		originField = "origin: " + origin
	}
	address = freeAddress(t)
	config := fmt.Sprintf(handlerServiceConfig, address, state, origin, originField)
	shell.Serve(t, binary, servicetest.WriteFile(t, shell.Dir, "config.yaml", config))
	return address
}

// transcript starts an origin and a server, and returns each visit with the origin's requests and the response.
func (c handlerCase) transcript(t *testing.T, start func(origin string) (address string)) string {
	origin := new(loggingOrigin)
	server := httptest.NewServer(origin)
	t.Cleanup(server.Close)
	address := start(server.URL)
	var text strings.Builder
	for _, target := range c.visits {
		response := visit(t, address, target)
		fmt.Fprintf(&text, "%s\n  origin: %q\n  %s\n", target, origin.takeLog(), response)
	}
	return strings.ReplaceAll(text.String(), server.Listener.Addr().String(), "ORIGIN")
}

// ownHeaders may differ. Each server chooses the last two, and the cache adds the others.
var ownHeaders = []string{"Age", "Cache-Control", "Cache-Status", "Etag", "X-Request-Id", "Date", "Content-Length"}

// visit requests a URL as a load balancer would, or without one if its scheme is "direct". It describes the response.
func visit(t *testing.T, address, target string) string {
	u, err := url.Parse(target)
	if err != nil {
		t.Fatal(err)
	}
	request := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+address+u.RequestURI(), http.NoBody)
	request.Host = u.Host
	if u.Scheme == "direct" {
		u.Scheme = "http"
	} else {
		request.Header.Set("X-Forwarded-Proto", u.Scheme)
	}
	response, err := (&http.Transport{DisableKeepAlives: true, DisableCompression: true}).RoundTrip(request)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	// Each runtime has its own response for a handler that fails.
	failedOnWorkerd := response.StatusCode == http.StatusInternalServerError && string(body) == "Internal Server Error"
	failedInCocache := response.StatusCode == http.StatusBadGateway && strings.Contains(string(body), `"loader-failed"`)
	if failedOnWorkerd || failedInCocache {
		return "the handler fails"
	}
	// cocache turns a Location at the visitor's own scheme and host into a path.
	if location, err := u.Parse(response.Header.Get("Location")); err == nil && response.Header["Location"] != nil {
		response.Header.Set("Location", location.String())
	}
	for name := range response.Header {
		if slices.Contains(ownHeaders, name) || strings.HasPrefix(name, "Cocache-") {
			delete(response.Header, name)
		}
	}
	return fmt.Sprintf("%d %v %q", response.StatusCode, response.Header, body)
}

// loggingOrigin records each request under the scheme and host for which it was made.
type loggingOrigin struct {
	mu         sync.Mutex
	log        []string // guarded by mu
	isLinkUsed bool     // guarded by mu
}

func (o *loggingOrigin) takeLog() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	log := o.log
	o.log = nil
	return log
}

func (o *loggingOrigin) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	o.mu.Lock()
	defer o.mu.Unlock()
	scheme, host := cmp.Or(r.Header.Get("X-Forwarded-Proto"), "http"), cmp.Or(r.Header.Get("X-Forwarded-Host"), r.Host)
	line := r.Method + " " + scheme + "://" + host + r.RequestURI
	o.log = append(o.log, line)

	status, location := http.StatusOK, ""
	switch path := r.URL.Path; {
	case path == "/to-login", path == "/to-json":
		status, location = http.StatusFound, "/"+strings.TrimPrefix(path, "/to-")
	case path == "/json":
		line = `{"price":3}`
	case path == "/secure" && scheme != "https":
		status, location = http.StatusMovedPermanently, "https://"+host+r.RequestURI
	case path == "/once" && o.isLinkUsed:
		status = http.StatusGone
	case path == "/once":
		o.isLinkUsed = true
		status, location = http.StatusFound, "https://"+host+path
	case strings.HasPrefix(path, "/status/"):
		status, _ = strconv.Atoi(strings.TrimPrefix(path, "/status/"))
		location = "/page"
	}
	if location != "" {
		w.Header().Set("Location", location)
	}
	w.Header().Set("Content-Type", "text/plain")
	w.WriteHeader(status)
	_, _ = io.WriteString(w, line)
}
