package tracing

import (
	"context"
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/cocache/cocache/runtime/loader"
)

func TestPropagators(t *testing.T) {
	const b3Trace = "80f198ee56343ba864fe8b2a57d3eff7"
	for value, want := range map[string]map[string]string{
		"":                     {"Traceparent": traceID},
		"tracecontext,baggage": {"Traceparent": traceID},
		"unknown":              {"Traceparent": traceID},
		"None":                 {},
		"b3":                   {"B3": b3Trace},
		"B3Multi":              {"X-B3-Traceid": b3Trace},
		"b3, tracecontext":     {"B3": traceID, "Traceparent": traceID},
	} {
		for _, exporter := range []string{"none", "OTLP,unknown"} {
			t.Run(value+"/"+exporter, func(t *testing.T) {
				collector := collect(t, "http/protobuf")
				t.Setenv("OTEL_TRACES_EXPORTER", exporter)
				t.Setenv("OTEL_PROPAGATORS", value)
				tracer := Open(t.Context(), Options{Logger: slog.New(slog.DiscardHandler)})
				fetch, sent := origin(t)
				h := plane(t, tracer, loader.Func(func(ctx context.Context, _ loader.Request) (loader.Result, error) {
					_, err := fetch(ctx, "a")
					return loader.Result{Value: []byte("v")}, err
				}))
				w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "/v1/namespaces/users/keys/a", nil)
				r.Header.Set("Traceparent", "00-"+traceID+"-"+client+"-01")
				r.Header.Set("B3", b3Trace+"-"+client+"-1")
				r.Header.Set("Baggage", "user=a")
				h.ServeHTTP(w, r)
				tracer.Close(t.Context())
				if w.Code != 200 {
					t.Fatalf("%d %s", w.Code, w.Body)
				}
				for _, name := range []string{"Traceparent", "B3", "X-B3-Traceid", "Baggage"} {
					if got := sent.Get(name); (got == "") != (want[name] == "") || !strings.Contains(got, want[name]) {
						t.Errorf("the origin received %s: %q, want trace %q", name, got, want[name])
					}
				}
				if exporter != "none" && len(collector.spans(t)) != 3 {
					t.Errorf("exported %v, want 3 spans", collector.spans(t))
				}
			})
		}
	}
}
