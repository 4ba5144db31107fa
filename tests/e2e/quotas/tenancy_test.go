// Package quotas tests storage quotas and tenant logs on fleets of real instances: with standalone
// Redis and Redis Cluster under the documented ACL, and with the embedded store.
package quotas

import (
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cocache/cocache/tests/support/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

const (
	secret     = "hunter2-hunter2"
	originBody = 50_000 // bytes in each response of the origin
)

type fleet struct {
	instances servicetest.Group
	redis     []*redistest.Server // empty with the embedded store
}

func TestFleet(t *testing.T) {
	if testing.Short() {
		t.Skip("starts Redis servers and several instances")
	}
	binary := servicetest.Build(t)
	t.Run("tenant API", func(t *testing.T) {
		t.Parallel()
		testTenantAPI(t, binary)
	})
	t.Run("suspension", func(t *testing.T) {
		t.Parallel()
		testSuspension(t, binary)
	})
	t.Run("purge secret", func(t *testing.T) {
		t.Parallel()
		testPurgeSecret(t, binary)
	})
	t.Run("observer", func(t *testing.T) {
		t.Parallel()
		testObserver(t, binary)
	})
	t.Run("new files", func(t *testing.T) {
		t.Parallel()
		testNewFiles(t, binary)
	})
	for _, mode := range []string{"standalone", "cluster"} {
		t.Run("maxmemory "+mode, func(t *testing.T) {
			t.Parallel()
			testMaxMemory(t, binary, mode)
		})
	}
	for _, mode := range []string{"standalone", "cluster", "embedded"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			f := startFleet(t, binary, mode)
			for name, test := range map[string]func(*testing.T){
				"store": f.testStore, "versioned store": f.testVersionedStore, "sets": f.testSets,
				"cache puts": f.testCachePuts, "versioned cache": f.testVersionedCache, "loads": f.testLoads,
				"tags": f.testTags, "cleanup": f.testCleanup, "eviction": f.testEviction, "logs": f.testLogs, "trap": f.testTrap,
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
	size := 1
	for _, server := range backend.Servers {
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
	env := []string{"ORIGIN=" + origin.URL, "SECRET=" + secret, "GUEST=" + guest}
	service := servicetest.Fleet{Binary: binary, Redis: backend, Env: env}
	for _, in := range service.Add(t, size, servicetest.ReadFile(t, "testdata/config.yaml")) {
		servicetest.WriteFile(t, in.Dir, "chatty.js", servicetest.ReadFile(t, "testdata/chatty.js"))
	}
	return &fleet{service.Instances().Start(t), backend.Servers}
}

func (f *fleet) instance(i int) *servicetest.Instance { return f.instances[i%len(f.instances)] }

// try sends a request such as "GET store/keys/a" to instance i.
func (f *fleet) try(i int, request, body string, headers ...string) servicetest.Response {
	if strings.Contains(request, "/keys/") {
		headers = append(headers, "Content-Type: text/plain")
	}
	return f.instance(i).Send(request, body, headers...)
}

// do is try for a request that must get the given status.
func (f *fleet) do(t *testing.T, i, status int, request, body string, headers ...string) servicetest.Response {
	t.Helper()
	response := f.try(i, request, body, headers...)
	if response.Status != status {
		t.Fatalf("%s: got %d %.300s, want %d", request, response.Status, response.Body, status)
	}
	return response
}
