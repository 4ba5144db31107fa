package wasm

import (
	"context"
	"encoding/pem"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"google.golang.org/grpc"
	grpccodes "google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/tests/support/servicetest"
)

func TestKitsUseRequestOptions(t *testing.T) {
	mux := http.NewServeMux()
	mux.HandleFunc("/slow", func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	mux.HandleFunc("/slow-body", func(w http.ResponseWriter, r *http.Request) {
		_ = http.NewResponseController(w).Flush()
		<-r.Context().Done()
	})
	mux.Handle("/moved", http.RedirectHandler("/target", http.StatusFound))
	mux.HandleFunc("/target", func(http.ResponseWriter, *http.Request) {})
	origin := httptest.NewTLSServer(mux)
	t.Cleanup(origin.Close)
	cleartext := "http://" + startHealthServer(t)
	secure := "https://" + startHealthServer(t, grpc.Creds(credentials.NewServerTLSFromCert(&origin.TLS.Certificates[0])))

	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: origin.Certificate().Raw})
	fetch, err := capability.NewFetcher(capability.FetchConfig{
		Origins:  []string{origin.URL, cleartext, secure},
		Networks: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")},
		TLS:      capability.FetchTLS{CAFile: servicetest.WriteFile(t, t.TempDir(), "ca.pem", string(ca))},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = fetch.Close() })

	values := map[string]string{
		"impatient/" + origin.URL + "/slow":      "fallback",
		"impatient/" + origin.URL + "/slow-body": "fallback",
		"follow/" + origin.URL + "/moved":        "200 ",
		"manual/" + origin.URL + "/moved":        "302 /target",
		"error/" + origin.URL + "/target":        "200 ",
	}
	for _, server := range []string{cleartext, secure} {
		url := server + grpc_health_v1.Health_Check_FullMethodName
		values["grpc/s"+url] = "0 \x00\x00\x00\x00\x02\x08\x01" // OK, with the message SERVING
		values["grpc/n"+url] = "5 "                             // NOT_FOUND
		values["grpc/u"+url] = "14 "                            // UNAVAILABLE
	}
	eachKit(t, func(t *testing.T, _ string, module []byte) {
		l := mustOpen(t, Spec{Module: module, Capabilities: capability.Set{Log: slog.New(slog.DiscardHandler), Fetch: fetch}})
		for key, want := range values {
			if got, err := l.Load(t.Context(), loader.Request{Key: key}); err != nil || string(got.Value) != want {
				t.Errorf("%s: got %q, %v, want %q", key, got.Value, err, want)
			}
		}
		_, err := l.Load(t.Context(), loader.Request{Key: "error/" + origin.URL + "/moved"})
		if err == nil || !strings.Contains(err.Error(), `the redirect mode is "error"`) {
			t.Errorf("a redirect as an error: %v", err)
		}
	})
}

// startHealthServer returns the address of a gRPC server. Its service s is healthy, and u is unavailable.
func startHealthServer(t *testing.T, options ...grpc.ServerOption) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	intercept := func(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
		if request.(*grpc_health_v1.HealthCheckRequest).GetService() == "u" {
			return nil, status.Error(grpccodes.Unavailable, "try later")
		}
		return next(ctx, request)
	}
	server := grpc.NewServer(append(options, grpc.UnaryInterceptor(intercept))...)
	checks := health.NewServer()
	checks.SetServingStatus("s", grpc_health_v1.HealthCheckResponse_SERVING)
	grpc_health_v1.RegisterHealthServer(server, checks)
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	return listener.Addr().String()
}
