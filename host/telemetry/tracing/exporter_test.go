package tracing

import (
	"context"
	"log/slog"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	sdk "go.opentelemetry.io/otel/sdk/trace"

	"github.com/cocache/cocache/host/httpapi"
)

// stalled is where nobody reads until it is closed.
type stalled chan struct{}

func (s stalled) ExportSpans(context.Context, []sdk.ReadOnlySpan) error { <-s; return nil }
func (s stalled) Shutdown(context.Context) error                        { return nil }

func TestTheEndDoesNotWaitForAReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader := make(stalled)
		defer close(reader)
		tracer := newTracer(t.Context(), Options{Logger: slog.New(slog.DiscardHandler)}, reader)
		_, ended := tracer.Request(httptest.NewRequest("GET", "/", nil), "get")
		ended(httpapi.Answer{Status: 200})
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		tracer.Close(ctx)
	})
}
