package origins_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/decoy"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const (
	outageConfig = `version: 1
listen: { http: { address: "${HTTP}" }, admin: { address: "${ADMIN}" }, proxy: { address: "${PROXY}" } }
redis: { $redis }
shutdown: { delay: 0s }
databases: { main: { url: "postgres://app@${DATABASE}/app?sslmode=disable" } }
routes: [{ host: shop.example.com, path: /, namespace: handler }]
defaults:
  ttl: 1h
  lease-ttl: 1m
  loads: { timeout: 1m }
  loader: { limits: { timeout: 20s }, allow: { http: ["${ORIGIN}"], networks: [127.0.0.0/8] } }
namespaces:
  independent: { loader: { js: { inline: "export const load = key => key" } } }
  script: { loader: { js: { file: script.js } } }
  handler: { loader: { js: { file: handler.js } } }
  batch: { loader: { js: { file: batch.js } } }
  module: { loader: { wasm: { file: module.wasm } } }
  oauth:
    loader:
      js: { file: oauth.js }
      secrets:
        client: { value: "${CLIENT_SECRET}" }
        token: { oauth: { token-url: "${ORIGIN}/token", client-id: app, client-secret: "{{secret:client}}" } }
`
	// These end outageConfig. Their origins never recover.
	lastingOutages = `  query: { loader: { wasm: { file: query.wasm }, allow: { databases: [main] } } }
  sql: { loader: { sql: { database: main, query: "select $1::text as key" } } }
  timeout: { loader: { js: { file: timeout.js }, limits: { timeout: 3s } } }
`
	exitInvalidConfig = 78
)

// outage is how an origin answers every request while it is down.
type outage = http.HandlerFunc

// addDependentInstance returns an instance, not yet started, whose loaders ask an origin when they are opened.
// That origin is down while the returned pointer is set.
func addDependentInstance(t *testing.T, binary string) (*servicetest.Instance, *atomic.Pointer[outage]) {
	down := new(atomic.Pointer[outage])
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/never" {
			<-r.Context().Done()
		} else if fail := down.Load(); fail != nil {
			(*fail)(w, r)
		} else {
			w.Header().Set("Content-Type", "application/json")
			_, _ = io.WriteString(w, `{"rate": 3, "access_token": "the-access-token"}`)
		}
	}))
	t.Cleanup(origin.Close)
	fleet := servicetest.Fleet{Binary: binary, Redis: servicetest.StartBackend(t, "standalone"),
		Env: []string{"ORIGIN=" + origin.URL, "DATABASE=" + decoy.Refusing(t), "CLIENT_SECRET=the-client-secret"}}
	in := fleet.Add(t, 1, outageConfig)[0]
	rate := func(path, options string) string {
		return fmt.Sprintf("const { rate } = await (await fetch(%q, %s)).json()\n", origin.URL+path, options)
	}
	const load = "export const load = key => rate * key\n"
	for name, content := range map[string]string{
		"script.js":   rate("/", "{}") + load,
		"handler.js":  rate("/", "{}") + `export default { fetch: request => new Response(new URL(request.url).pathname + rate) }`,
		"batch.js":    rate("/", "{}") + load + `export const loadAll = keys => keys.map(key => "in a batch")`,
		"oauth.js":    rate("/", `{ headers: { authorization: "Bearer {{secret:token}}" } }`) + load,
		"timeout.js":  rate("/never", "{}") + load,
		"query.wasm":  queryingModule(),
		"module.wasm": fetchingModule(origin.URL),
	} {
		servicetest.WriteFile(t, in.Dir, name, content)
	}
	return in, down
}

func wantResponse(t *testing.T, r servicetest.Response, status int, text string) {
	t.Helper()
	if r.Status != status || !strings.Contains(r.Body, text) {
		t.Errorf("got %d %s, want %d with %s", r.Status, r.Body, status, text)
	}
}

func TestStartDuringAnOutage(t *testing.T) {
	t.Parallel()
	binary := servicetest.Build(t)
	for name, fail := range map[string]outage{
		"closed connections": func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
		"error page": func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, "<h1>Maintenance</h1>", http.StatusServiceUnavailable)
		},
	} {
		t.Run(name, func(t *testing.T) { testStartDuringAnOutage(t, binary, fail) })
	}
}

func testStartDuringAnOutage(t *testing.T, binary string, fail outage) {
	in, down := addDependentInstance(t, binary)
	in.Start(t)
	servicetest.Eventually(t, "a value is cached", func() bool {
		return strings.Contains(in.Send("GET script/keys/1", "").Header.Get("Cache-Status"), "; hit")
	})
	in.Stop()

	down.Store(&fail)
	in.Configure(t, outageConfig+lastingOutages)
	in.Start(t)
	servicetest.Eventually(t, "the failure is logged without a load", func() bool {
		return strings.Contains(in.Process().Log(), "cannot start the namespace's loader")
	})
	wantResponse(t, in.Do(t, "GET independent/keys/a", ""), http.StatusOK, `"a"`)
	wantResponse(t, in.Do(t, "GET script/keys/1", ""), http.StatusOK, "3")
	for _, namespace := range []string{"script", "handler", "batch", "module", "oauth", "query", "timeout"} {
		wantResponse(t, in.Do(t, "GET "+namespace+"/keys/2", ""), http.StatusServiceUnavailable, "the loader cannot be started")
	}
	in.Reload(t, strings.Replace(outageConfig, "ttl: 1h", "ttl: 2h", 1)) // it keeps the loaders, so it does not try them

	down.Store(nil)
	await := func(request, body string, status int, text string, headers ...string) {
		t.Helper()
		var r servicetest.Response
		servicetest.Eventually(t, request+" finds a running loader", func() bool {
			r = in.Send(request, body, headers...)
			return r.Status != http.StatusServiceUnavailable && !strings.Contains(r.Body, `"status":503`)
		})
		wantResponse(t, r, status, text)
	}
	await("GET script/keys/2", "", http.StatusOK, "6")
	await("GET oauth/keys/2", "", http.StatusOK, "6")
	await("GET module/keys/2", "", http.StatusBadGateway, "unreachable")
	await("GET /page", "", http.StatusOK, "/page3", "Host: shop.example.com")
	await("GET batch/keys/2", "", http.StatusOK, "")
	wantResponse(t, in.Do(t, "POST batch/batch/get", `{"keys":["3","4"]}`, "Content-Type: application/json"), http.StatusOK, "in a batch")
}

func TestOnlyAStartToleratesAnOutage(t *testing.T) {
	t.Parallel()
	in, down := addDependentInstance(t, servicetest.Build(t))
	in.Start(t)
	down.Store(new(outage(http.NotFound)))
	servicetest.WriteFile(t, in.Dir, "script.js", servicetest.ReadFile(t, in.Dir+"/script.js")+"// changed")
	wantResponse(t, in.Do(t, "POST /admin/v1/reload", ""), http.StatusUnprocessableEntity, "namespaces.script.loader")

	validate := in.Command(t.Context(), "validate", "config.yaml")
	validate.Dir = in.Dir
	validate.Env = append(validate.Environ(), "HTTP=127.0.0.1:0", "ADMIN=127.0.0.1:0", "PROXY=127.0.0.1:0")
	validate.Env = append(validate.Env, in.Fleet.Env...)
	output, _ := validate.CombinedOutput() // the exit code is checked
	if code := validate.ProcessState.ExitCode(); code != exitInvalidConfig || !strings.Contains(string(output), "namespaces.script.loader") {
		t.Errorf("validate exits with %d: %s", code, output)
	}
}

func TestStartFailsIfNoOriginCanBeTheCause(t *testing.T) {
	t.Parallel()
	binary, unlisted := servicetest.Build(t), decoy.Address(t)
	for name, c := range map[string]struct{ topLevel, allow, want string }{
		"exception":           {`throw new Error("broken")`, "", "broken"},
		"origin not granted":  {`await fetch("http://` + unlisted + `")`, "", "loader.allow.http"},
		"network not granted": {`await fetch("http://` + unlisted + `")`, "http: ['http://" + unlisted + "']", "loader.allow.networks"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			servicetest.WriteFile(t, dir, "script.js", c.topLevel+"\nexport const load = key => key")
			servicetest.WriteFile(t, dir, "config.yaml", `version: 1
listen: { http: { address: "127.0.0.1:0" } }
namespaces: { script: { loads: { timeout: 1m }, loader: { js: { file: script.js }, limits: { timeout: 20s }, allow: { `+c.allow+` } } } }`)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute) // for a service that does start
			defer cancel()
			serve := exec.CommandContext(ctx, binary, "config.yaml")
			serve.Dir = dir
			output, _ := serve.CombinedOutput() // the exit code is checked
			if code := serve.ProcessState.ExitCode(); code != exitInvalidConfig || !strings.Contains(string(output), c.want) {
				t.Errorf("exit code %d, want %d and %q: %s", code, exitInvalidConfig, c.want, output)
			}
		})
	}
}
