package compat_test

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cocache/cocache/tests/redistest"
)

// responseReads cover both kinds of loader, several statuses, variants and a compressed entry.
var responseReads = []exchange{
	get("/plain?b=2&a=1", "plain"),
	get("/large", compressible),
	get("/varying", "language de").with("Accept-Language: de"),
	get("/varying", "language en").with("Accept-Language: en"),
	{request: "GET /missing", status: http.StatusNotFound, contains: "no such page"},
	get("/scripted/200", "status 200"),
	{request: "GET /scripted/410", status: http.StatusGone, contains: "status 410"},
	{request: "GET scripted/keys/301", status: http.StatusMovedPermanently, contains: "status 301"},
}

// startSite starts the origin of responseReads.
func startSite(t *testing.T) (url string, calls *atomic.Int64) {
	calls = new(atomic.Int64)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		calls.Add(1)
		w.Header().Set("Cache-Control", "max-age=3600")
		w.Header()["X-Catalog"] = []string{"winter", "summer"}
		body := "plain"
		switch r.URL.Path {
		case "/plain":
			w.Header().Set("ETag", `"first"`)
		case "/large":
			body = compressible
		case "/varying":
			w.Header().Set("Vary", "Accept-Language")
			body = "language " + r.Header.Get("Accept-Language")
		case "/private":
			w.Header().Set("Cache-Control", "private")
		default:
			w.WriteHeader(http.StatusNotFound)
			body = "no such page"
		}
		_, _ = w.Write([]byte(body))
	}))
	t.Cleanup(server.Close)
	return server.URL, calls
}

// testResponses checks that the HTTP responses that one build has stored are hits in the other.
func testResponses(t *testing.T, writerBinary, readerBinary string) {
	site, calls := startSite(t)
	env := []string{"REDIS=" + redistest.Start(t).Addr, "ORIGIN=" + site}
	writer, reader := launch(t, writerBinary, "testdata/responses.yaml", env...), launch(t, readerBinary, "testdata/responses.yaml", env...)
	writer.running.AwaitReady(t)
	reader.running.AwaitReady(t)
	writer.expect(responseReads...)

	loads := calls.Load()
	for _, e := range responseReads {
		want, got := writer.expect(e), reader.expect(e)
		if status := got.Header.Get("Cache-Status"); !strings.Contains(status, "; hit") || got.Body != want.Body {
			t.Errorf("%s = %.80q with Cache-Status %q, want a hit with %.80q", e.request, got.Body, status, want.Body)
		}
		for _, name := range []string{"Content-Type", "ETag", "Vary", "Location", "X-Catalog", "Cocache-Location", "Cocache-Loader-Status"} {
			if !slices.Equal(got.Header.Values(name), want.Header.Values(name)) {
				t.Errorf("%s: %s = %q, want %q", e.request, name, got.Header.Values(name), want.Header.Values(name))
			}
		}
	}
	reader.expect(exchange{request: "GET /plain?b=2&a=1", header: `If-None-Match: "first"`, status: http.StatusNotModified})
	if extra := calls.Load() - loads; extra != 0 {
		t.Errorf("the origin got %d requests for stored responses", extra)
	}

	private := get("/private", "plain")
	writer.expect(private)
	if status := reader.expect(private).Header.Get("Cache-Status"); !strings.Contains(status, "fwd=bypass") {
		t.Errorf("Cache-Status = %q, want a bypass because of the writer's pass marker", status)
	}
}
