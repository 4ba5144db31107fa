package js_test

import (
	"context"
	_ "embed"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/js"
	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

//go:embed testdata/every.ts
var every []byte

const typings = "../../sdk/js/"

func TestTypingsCompile(t *testing.T) {
	servicetest.DependOnSources(t)
	tsc := filepath.Join(prereq.NodeModules(t, "../../tests/tools"), ".bin", "tsc")
	compile := exec.Command(tsc, "--noEmit", "--strict", "--noUncheckedIndexedAccess", "--target", "es2021", "--module", "esnext", "--lib", "es2021",
		typings+"cocache.d.ts", typings+"globals.d.ts", "testdata/every.ts")
	if out, err := compile.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestTypingsNameAllMembers(t *testing.T) {
	text, err := os.ReadFile(typings + "cocache.d.ts")
	if err != nil {
		t.Fatal(err)
	}
	body := regexp.MustCompile(`(?s)interface Context \{(.*?)\n\}`).FindSubmatch(text)
	if body == nil {
		t.Fatal("there is no interface Context")
	}
	var names []string
	for _, m := range regexp.MustCompile(`(?m)^  (?:readonly )?(\w+)[(:]`).FindAllSubmatch(body[1], -1) {
		names = append(names, string(m[1]))
	}
	if want := guest.Members(); !slices.Equal(slices.Sorted(slices.Values(names)), slices.Sorted(slices.Values(want))) {
		t.Errorf("the typings have %q, the engine %q", names, want)
	}
}

// one is a namespace with one key.
type one struct{}

func (one) Read(_ context.Context, _, key string) (capability.Read, bool, error) {
	return capability.Read{Value: "v", Codec: "string"}, key == "k", nil
}

// TestTypingsAreTrue: what the typings promise is there when a script runs.
func TestTypingsAreTrue(t *testing.T) {
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-A", "1")
		_, _ = io.WriteString(w, "7")
	}))
	t.Cleanup(srv.Close)
	f, err := capability.NewFetcher(capability.FetchConfig{Origins: []string{srv.URL}, Networks: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	l := open(t, js.Spec{Name: "every.ts", Source: every, Capabilities: capability.Set{
		Namespace: "every", Settings: map[string]string{"url": srv.URL}, Secrets: map[string]string{"s": "t"}, Fetch: f, Namespaces: one{},
	}})
	r, err := l.Load(t.Context(), loader.Request{Key: "k", PreviousVersion: 5})
	if err != nil || string(r.Value) != `{"a":[1,2,null,true]}` || r.Version != 7 || !r.NoStore {
		t.Errorf("result = %s, %+v, %v", r.Value, r, err)
	}
	if _, batch := l.(loader.BatchLoader); !batch {
		t.Error("there is no loadAll")
	}
}
