package wasm

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/runtime/loader"
)

// The fixtures of the other SDKs overwrite their arguments for the keys echo and query.
func TestCSDKKeepsNoArgument(t *testing.T) {
	t.Parallel()
	granted := grantEchoOrigin(t)
	const libc = "clang -O2 -Wall -Wextra -Werror -I../../../../sdk/c --target=wasm32-wasi --sysroot=/usr -mexec-model=reactor "
	for name, command := range map[string]string{"no libc": freestanding, "no libc, C++": freestanding + "-x c++ ", "wasi-libc": libc} {
		t.Run(name, func(t *testing.T) {
			module := compileState(t, command+"arguments.c")
			l := mustOpen(t, Spec{Module: module, MaxMemory: 8 << 20, MaxOutput: 4 << 20, Capabilities: granted}).(loader.BatchLoader)
			var batch []loader.Request
			wants := map[string]string{
				"value":             `"value" "text/plain" [tag]`,
				"part of the value": `"longer value"`,
				"other answer":      `"other"`,
				"response":          `tea"`,
				"error":             `no luck`,
				"temporary failure": `try later`,
				"bound parameter":   `"param"`,
				"query":             `"main"`,
				"host functions":    `"yesbody;body;kk"`,
			}
			check := func(key string, r loader.Result, err error) {
				got := fmt.Sprintf("%q %q %v %v, %#v", r.Value, r.ContentType, r.Tags, err, err)
				if !strings.Contains(got, wants[key]) || strings.Contains(got, "##") {
					t.Errorf("%s: got %s, want %s", key, got, wants[key])
				}
			}
			for key := range wants {
				batch = append(batch, loader.Request{Key: key})
				r, err := l.Load(t.Context(), loader.Request{Key: key})
				check(key, r, err)
			}
			outcomes, err := l.LoadAll(t.Context(), batch)
			if err != nil {
				t.Fatal(err)
			}
			for i, o := range outcomes {
				check(batch[i].Key, o.Result, o.Err)
			}
			for range 3 {
				r, err := l.Load(t.Context(), loader.Request{Key: "Large"})
				if err != nil || string(r.Value) != strings.Repeat("c", 3<<20) || len(r.Tags) != 1 {
					t.Fatalf("a large value: got %.10q with the tags %v, %v", r.Value, r.Tags, err)
				}
			}
		})
	}
}

// grantEchoOrigin grants the namespace orgs, and an origin that returns a request's body. The setting origin is its URL.
func grantEchoOrigin(t *testing.T) capability.Set {
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Answer", "yes")
		_, _ = io.Copy(w, r.Body)
	}))
	t.Cleanup(origin.Close)
	fetch, err := capability.NewFetcher(capability.FetchConfig{Origins: []string{origin.URL}, Networks: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = fetch.Close() })
	granted := quiet()
	granted.Fetch = fetch
	granted.Namespaces = orgs{}
	granted.Settings = map[string]string{"origin": origin.URL}
	return granted
}
