package quotas

import (
	"crypto/rand"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/servicetest"
)

var fullSize = flag.Bool("full-size", false, "fill a site's default quota of 256 MiB with files of 1 MB, as fast as possible")

const siteConfig = `version: 1
listen: { http: { address: "${HTTP}" }, proxy: { address: "${PROXY}" }, admin: { address: "${ADMIN}" } }
redis: { $redis }
shutdown: { delay: 0s }
namespaces:
  site:
    storage: { max-bytes: %d }
    loader:
      http: { origin: "${ORIGIN}" }
      allow: { networks: [127.0.0.0/8] }
routes:
  - { path: "/{path...}", namespace: site }
`

// testNewFiles fills a site's quota with files that nobody reads again, and then reads 20 new ones five times each.
func testNewFiles(t *testing.T, binary string) {
	// At 1/16 of the size, the origin's delay makes the quota fill as it would at 50 MB/s.
	scale, delay := 16, 20*time.Millisecond
	if *fullSize {
		scale, delay = 1, 0
	}
	file := make([]byte, 1_000_000/scale)
	_, _ = rand.Read(file)
	var newFileRequests atomic.Int64
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/new/") {
			newFileRequests.Add(1)
		}
		time.Sleep(delay)
		w.Header().Set("Cache-Control", "max-age=31536000, immutable")
		w.Header().Set("Content-Length", fmt.Sprint(len(file)))
		_, _ = w.Write(file)
	}))
	t.Cleanup(origin.Close)
	service := servicetest.Fleet{Binary: binary, Redis: servicetest.StartBackend(t, "standalone"), Env: []string{"ORIGIN=" + origin.URL}}
	instances := service.Add(t, 2, fmt.Sprintf(siteConfig, 256<<20/scale)).Start(t)
	read := func(i int, path string) {
		if r := servicetest.Do(t, instances[i%2].Process().Proxy, "GET "+path, ""); r.Status != http.StatusOK || r.Body != string(file) {
			t.Fatalf("%s: status %d with %d bytes", path, r.Status, len(r.Body))
		}
	}
	began := time.Now()
	for i := range 300 {
		read(i, fmt.Sprint("/old/", i))
	}
	filled := time.Since(began)
	for round := range 5 {
		for i := range 20 {
			read(round+i, fmt.Sprint("/new/", i))
		}
	}
	evicted := instances.Metric(t, `cocache_storage_evicted_bytes_total{cocache_namespace="site"}`)
	t.Logf("the old files took %v, and %v fills were refused", filled, instances.Metric(t, `cocache_storage_refused_total{cocache_namespace="site"}`))
	t.Logf("the origin got %d requests for the new files, and %.0f bytes were evicted", newFileRequests.Load(), evicted)
	if newFileRequests.Load() > 25 || evicted == 0 {
		t.Error("want at most 25 requests, and evicted bytes")
	}
}

// testEviction writes a versioned cache past its quota, until its first value is evicted.
func (f *fleet) testEviction(t *testing.T) {
	f.do(t, 0, http.StatusNoContent, "PUT evicting/keys/first", value+value, "Cocache-Version: 5")
	for i := range 2 * quota / valueSize {
		servicetest.Eventually(t, "an eviction makes room", func() bool {
			return f.try(i, fmt.Sprint("PUT evicting/keys/", i), value, "Cocache-Version: 1").Status == http.StatusNoContent
		})
	}
	f.do(t, 1, http.StatusNotFound, "GET evicting/keys/first", "")
	f.do(t, 2, http.StatusConflict, "PUT evicting/keys/first", "older", "Cocache-Version: 4")
	if evicted := f.evictedBytes(t, "evicting"); evicted < quota {
		t.Errorf("%d bytes count as evicted after twice the quota was stored", evicted)
	}
}

func (f *fleet) evictedBytes(t *testing.T, namespace string) int {
	return int(f.instances.Metric(t, fmt.Sprintf("cocache_storage_evicted_bytes_total{cocache_namespace=%q}", namespace)))
}
