package region

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/cocache/cocache/host/config"
)

func TestRecordsAreAskedForAfterAnInterruption(t *testing.T) {
	batches := make(chan string, 1)
	eu := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, <-batches) }))
	defer eu.Close()
	catchUps := 0
	r := &Region{opts: Options{Tenants: new(lateTenants)}}
	r.OnReconnect(func(context.Context, string) { catchUps++ })
	from := &peer{pulledAt: time.Now().Add(-2 * maxSilence)}
	from.client.Store(newClient("us", config.Peer{Name: "eu", URL: eu.URL}))

	const empty, one = `{"region": "eu"}`, `{"region": "eu", "records": ["AA=="]}`
	for i, step := range []struct {
		batch    string
		catchUps int
	}{{empty, 0}, {one, 1}, {one, 1}} {
		batches <- step.batch
		if _, err := r.pull(t.Context(), from, "", 0); err != nil || catchUps != step.catchUps {
			t.Fatalf("after pull %d: %d requests for records, want %d; error: %v", i, catchUps, step.catchUps, err)
		}
	}
}
