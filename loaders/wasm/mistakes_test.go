package wasm

import (
	"cmp"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/js"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/tests/support/decoy"
)

// mistake is a key of the fixtures, and what the error must say in every engine.
type mistake struct {
	name, key, cause string
	kind             loader.Kind
	timeout          time.Duration
}

func mistakes(t *testing.T) ([]mistake, capability.Set) {
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/slow":
			<-r.Context().Done()
		case "/broken":
			panic(http.ErrAbortHandler)
		case "/loop":
			http.Redirect(w, r, "/loop", http.StatusFound)
		default:
			_, _ = io.WriteString(w, strings.Repeat("x", 5000))
		}
	}))
	t.Cleanup(origin.Close)
	fetch, err := capability.NewFetcher(capability.FetchConfig{
		Origins: []string{origin.URL}, Networks: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}, MaxBytes: 4096,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = fetch.Close() })
	const short = time.Second
	return []mistake{
		{name: "misspelled secret", key: "fetch/" + origin.URL + "/?key={{secret:api_key}}", cause: `secret "api_key"`},
		{name: "origin that is not allowed", key: "fetch/http://" + decoy.Address(t), cause: "loader.allow.http"},
		{name: "relative URL", key: "fetch/users/7", cause: "the URL must be absolute"},
		{name: "broken connection", key: "fetch/" + origin.URL + "/broken", cause: "EOF"},
		{name: "redirect loop", key: "fetch/" + origin.URL + "/loop", cause: "redirected more than 10 times"},
		{name: "large response", key: "fetch/" + origin.URL, cause: loader.LimitHTTPBytes, kind: loader.Limited},
		{name: "namespace that is not allowed", key: "get/7", cause: "add it to loader.allow.namespaces"},
		{name: "large value", key: "size/5000", cause: loader.LimitOutput, kind: loader.Limited},
		{name: "slow origin", key: "fetch/" + origin.URL + "/slow", cause: "timed out while waiting for fetch", kind: loader.TimedOut, timeout: short},
		{name: "endless loop", key: "spin", cause: "timed out while computing", kind: loader.TimedOut, timeout: short},
	}, capability.Set{Log: slog.New(slog.DiscardHandler), Fetch: fetch}
}

func TestEnginesNameTheSameCause(t *testing.T) {
	t.Parallel()
	table, granted := mistakes(t)
	check := func(t *testing.T, open func(timeout time.Duration) loader.Loader) {
		loaders := map[time.Duration]loader.Loader{}
		for _, m := range table {
			if loaders[m.timeout] == nil {
				loaders[m.timeout] = open(cmp.Or(m.timeout, time.Minute))
			}
			_, err := loaders[m.timeout].Load(t.Context(), loader.Request{Key: m.key})
			if e, ok := errors.AsType[*loader.Error](err); !ok || e.Kind != m.kind || !strings.Contains(e.Error(), m.cause) {
				t.Errorf("%s: got %v, want kind %v and %q", m.name, err, m.kind, m.cause)
			}
		}
	}
	t.Run("JavaScript", func(t *testing.T) {
		source, err := os.ReadFile("../js/testdata/fixture.ts")
		if err != nil {
			t.Fatal(err)
		}
		check(t, func(timeout time.Duration) loader.Loader {
			l, err := js.Open(t.Context(), js.Spec{Name: "fixture.ts", Source: source, Codec: "raw", Isolation: js.Trusted,
				Timeout: timeout, MaxOutput: 4096, Capabilities: granted})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = l.Close() })
			return l
		})
	})
	eachKit(t, func(t *testing.T, _ string, module []byte) {
		check(t, func(timeout time.Duration) loader.Loader {
			return mustOpen(t, Spec{Module: module, Timeout: timeout, MaxOutput: 4096, Capabilities: granted})
		})
	})
}

func TestNoKeyOfABatchGetsAnothersCause(t *testing.T) {
	table, granted := mistakes(t)
	secret, origin := table[0], table[1] // the SDKs have the same words for both
	l := mustOpen(t, Spec{Module: built(t, "rust"), Capabilities: granted}).(loader.BatchLoader)
	errorsOf := func(a, b string) (string, string) {
		out, err := l.LoadAll(t.Context(), []loader.Request{{Key: a}, {Key: b}})
		if err != nil {
			t.Fatal(err)
		}
		return out[0].Err.Error(), out[1].Err.Error()
	}
	if a, b := errorsOf("error", secret.key); strings.Contains(a, secret.cause) || !strings.Contains(b, secret.cause) {
		t.Errorf("beside an error of the module's own: %q, %q", a, b)
	}
	if a, b := errorsOf(secret.key, secret.key+"&other"); !strings.Contains(a, secret.cause) || a != b {
		t.Errorf("with one cause: %q, %q", a, b)
	}
	if a, b := errorsOf(secret.key, origin.key); strings.Contains(a, origin.cause) || strings.Contains(b, secret.cause) {
		t.Errorf("with two causes: %q, %q", a, b)
	}
}

func TestKeyInAURLCannotAddAHeader(t *testing.T) {
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, "header:"+r.Header.Get("X-Admin"))
	}))
	t.Cleanup(origin.Close)
	fetch, err := capability.NewFetcher(capability.FetchConfig{Origins: []string{origin.URL}, Networks: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = fetch.Close() })
	eachKit(t, func(t *testing.T, language string, module []byte) {
		if language == "c" {
			return // its authors write the request's text themselves
		}
		l := mustOpen(t, Spec{Module: module, Capabilities: capability.Set{Log: slog.New(slog.DiscardHandler), Fetch: fetch}})
		if r, err := l.Load(t.Context(), loader.Request{Key: "fetch/" + origin.URL + "/7\nX-Admin: yes"}); string(r.Value) != "header:" {
			t.Errorf("got %q, %v", r.Value, err)
		}
	})
}
