package capability

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
)

// BenchmarkFetch compares a 1 KiB fetch with the same request from a plain net/http client.
func BenchmarkFetch(b *testing.B) {
	body := make([]byte, 1024)
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(body) }))
	defer srv.Close()
	url := srv.URL + "/items/123456?fields=name"
	b.Run("Fetcher", func(b *testing.B) {
		f, err := NewFetcher(FetchConfig{Origins: []string{srv.URL}, Networks: loopback})
		if err != nil {
			b.Fatal(err)
		}
		defer func() { _ = f.Close() }()
		for b.Loop() {
			if _, err := f.Begin().Do(b.Context(), FetchRequest{URL: url}); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("http.Client", func(b *testing.B) {
		for b.Loop() {
			resp, err := srv.Client().Get(url)
			if err != nil {
				b.Fatal(err)
			}
			if _, err := io.ReadAll(resp.Body); err != nil || resp.Body.Close() != nil {
				b.Fatalf("read body: %v", err)
			}
		}
	})
}
