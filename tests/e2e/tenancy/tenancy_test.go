// Package tenancy tests storage quotas and tenant logs on fleets of real instances: with standalone
// Redis and Redis Cluster under the documented ACL, and with the embedded store.
package tenancy

import (
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const (
	secret     = "hunter2-hunter2"
	originBody = 50_000 // bytes in each response of the origin
)

type fleet struct {
	binary    string
	instances []servicetest.Service
	redis     []*redistest.Server // empty with the embedded store
}

func TestFleet(t *testing.T) {
	if testing.Short() {
		t.Skip("starts Redis servers and several instances")
	}
	binary := servicetest.Build(t)
	t.Run("tenant API", func(t *testing.T) { testTenantAPI(t, binary) })
	for _, mode := range []string{"standalone", "cluster", "embedded"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			f := startFleet(t, binary, mode)
			for name, test := range map[string]func(*testing.T){
				"store": f.testStore, "versioned store": f.testVersionedStore, "sets": f.testSets,
				"cache puts": f.testCachePuts, "versioned cache": f.testVersionedCache, "loads": f.testLoads,
				"tags": f.testTags, "cleanup": f.testCleanup, "logs": f.testLogs, "trap": f.testTrap,
			} {
				t.Run(name, func(t *testing.T) {
					t.Parallel()
					test(t)
				})
			}
		})
	}
}

func startFleet(t *testing.T, binary, mode string) *fleet {
	backend := servicetest.StartBackend(t, mode)
	f, size, redis := &fleet{binary: binary, redis: backend.Servers}, 1, "redis: { "+backend.Settings+" }\n"
	for _, server := range f.redis {
		size = 3
		t.Cleanup(func() {
			if denied := server.Do(t, "ACL", "LOG"); regexp.MustCompile(`logs|storage|strlen|scan|scard`).MatchString(denied) {
				t.Errorf("the documented ACL denied a command: %q", denied)
			}
		})
	}
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, strings.Repeat("x", originBody))
	}))
	t.Cleanup(origin.Close)
	guest, err := filepath.Abs("../../../loaders/wasm/testdata/guest-c/guest.wasm")
	if err != nil {
		t.Fatal(err)
	}
	shell := servicetest.Shell{Dir: t.TempDir(), Env: []string{"ORIGIN=" + origin.URL, "SECRET=" + secret, "GUEST=" + guest}}
	servicetest.WriteFile(t, shell.Dir, "chatty.js", servicetest.ReadFile(t, "testdata/chatty.js"))
	config := servicetest.WriteFile(t, shell.Dir, "config.yaml", servicetest.ReadFile(t, "testdata/config.yaml")+redis)
	for range size {
		f.instances = append(f.instances, shell.Serve(t, binary, config))
	}
	return f
}

func (f *fleet) instance(i int) servicetest.Service { return f.instances[i%len(f.instances)] }

// try sends a request such as "GET store/keys/a" to instance i.
func (f *fleet) try(i int, request, body string, headers ...string) (servicetest.Response, error) {
	if strings.Contains(request, "/keys/") {
		headers = append(headers, "Content-Type: text/plain")
	}
	return servicetest.Try(f.instance(i).HTTP, servicetest.InNamespace(request), body, headers...)
}

// do is try for a request that must get the given status.
func (f *fleet) do(t *testing.T, i, status int, request, body string, headers ...string) servicetest.Response {
	t.Helper()
	response, err := f.try(i, request, body, headers...)
	if err != nil || response.Status != status {
		t.Fatalf("%s: got %d %.300s (error %v), want %d", request, response.Status, response.Body, err, status)
	}
	return response
}

// metric returns the value of a series on instance i, or -1 if it is missing.
func (f *fleet) metric(t *testing.T, i int, series string) float64 {
	t.Helper()
	return servicetest.Metric(t, f.instance(i).HTTP, series)
}
