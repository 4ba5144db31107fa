package host_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/tests/support/capture"
)

// The registry gives each pull its own token, and redirects each blob to a URL with a new signature.
func TestMirrorOfAContainerRegistry(t *testing.T) {
	var downloads atomic.Int32
	storage := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		downloads.Add(1)
		http.ServeContent(w, r, "", time.Time{}, strings.NewReader("layer"+r.Header.Get("Authorization")))
	}))
	defer storage.Close()
	registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if token, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer "); ok {
			http.Redirect(w, r, storage.URL+"/data?signature="+token, http.StatusTemporaryRedirect)
		} else {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	defer registry.Close()
	s := &service{t: t, log: &capture.Buffer{}}
	s.start(func() (*config.Config, error) {
		return config.Load("test.yaml", strings.NewReader(fmt.Sprintf(`version: 1
listen: { http: { address: "127.0.0.1:0" }, proxy: { address: "127.0.0.1:0", access-log: true } }
redis: { mode: embedded, command-timeout: 10s }
routes:
  - { path: /, namespace: registry }
  - { path: "/v2/{owner}/{image}/blobs/{digest}", namespace: registry, credentials: share, implied-vary: false, ttl: { status: { 200: 720h } } }
namespaces:
  registry: { loader: { http: { origin: %q, follow-redirects: [%q] } } }
`, registry.URL, storage.URL)), nil)
	})
	for pull, want := range []int{http.StatusUnauthorized, http.StatusOK, http.StatusOK, http.StatusOK} {
		req, _ := http.NewRequest(http.MethodGet, "http://"+s.host.Addr("proxy")+"/v2/", nil) // which asks for a token
		if pull > 0 {
			req.URL.Path += "library/a/blobs/sha256:1"
			req.Header.Set("Authorization", fmt.Sprint("Bearer ", pull))
			req.Header.Set("Accept", fmt.Sprint("application/", pull))
		}
		resp, err := http.DefaultTransport.RoundTrip(req)
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(resp.Body)
		if _ = resp.Body.Close(); resp.StatusCode != want || pull > 0 && string(body) != "layer" {
			t.Fatalf("pull %d: %s, %q", pull, resp.Status, body)
		}
	}
	if n := downloads.Load(); n != 1 || strings.Contains(s.log.String(), "signature") {
		t.Errorf("%d downloads, with the log\n%s", n, s.log)
	}
}
