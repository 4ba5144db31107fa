// Package npm_test compares JavaScript loaders with Node.js: the web APIs, and
// the npm packages that are pinned in package.json.
package npm_test

import (
	"bytes"
	"encoding/json"
	"log"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/js"
	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/loaders/js/worker"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/tests/support/prereq"
)

func TestPackages(t *testing.T) {
	prereq.NodeModules(t, ".")
	forEachLoader(t, prereq.Node(t), "testdata/packages/*.js", func(t *testing.T, got, want []byte) {
		if !bytes.Equal(got, want) {
			t.Errorf("\ncocache: %s\nNode.js: %s", got, want)
		}
	})
}

// TestWebAPIs runs loaders that return one result per named case.
func TestWebAPIs(t *testing.T) {
	forEachLoader(t, prereq.Node(t), "testdata/apis/*.js", compareCases)
}

// TestFreshClasses gives each case a runtime of its own, in which no earlier case has completed a class.
func TestFreshClasses(t *testing.T) {
	node, base := prereq.Node(t), startOrigin(t)
	script, _, err := guest.Bundle("testdata/classes.js", "bundle.mjs", false)
	if err != nil {
		t.Fatal(err)
	}
	l := openLoader(t, script, base)
	for name, want := range decodeCases(t, runInNode(t, node, script, base)) {
		if got := decodeCases(t, load(t, l, name)); len(got) != 1 || !bytes.Equal(got[name], want) {
			t.Errorf("%s:\ncocache: %s\nNode.js: %s", name, got, want)
		}
	}
}

// TestNodeModules does the same as TestWebAPIs with Node's own modules and globals.
func TestNodeModules(t *testing.T) {
	forEachLoader(t, prereq.Node(t), "testdata/node/*.js", compareCases)
}

func compareCases(t *testing.T, got, want []byte) {
	ours := decodeCases(t, got)
	for name, expected := range decodeCases(t, want) {
		var gotItems, wantItems []json.RawMessage
		if json.Unmarshal(ours[name], &gotItems) != nil || json.Unmarshal(expected, &wantItems) != nil || len(gotItems) != len(wantItems) {
			gotItems, wantItems = []json.RawMessage{ours[name]}, []json.RawMessage{expected}
		}
		for i := range wantItems {
			if !bytes.Equal(gotItems[i], wantItems[i]) {
				t.Errorf("%s, item %d:\ncocache: %s\nNode.js: %s", name, i, gotItems[i], wantItems[i])
			}
		}
	}
}

func decodeCases(t *testing.T, result []byte) (cases map[string]json.RawMessage) {
	t.Helper()
	if err := json.Unmarshal(result, &cases); err != nil || len(cases) == 0 {
		t.Fatalf("no cases in %s: %v", result, err)
	}
	return cases
}

// forEachLoader bundles each matching file and runs it in both engines.
func forEachLoader(t *testing.T, node, pattern string, compare func(t *testing.T, got, want []byte)) {
	base := startOrigin(t)
	entries, err := filepath.Glob(pattern)
	if err != nil || len(entries) == 0 {
		t.Fatalf("no files match %s: %v", pattern, err)
	}
	for _, entry := range entries {
		t.Run(filepath.Base(entry), func(t *testing.T) {
			t.Parallel()
			script, _, err := guest.Bundle(entry, "bundle.mjs", false)
			if err != nil {
				t.Fatal(err)
			}
			want := runInNode(t, node, script, base)
			compare(t, load(t, openLoader(t, script, base), "k"), want)
		})
	}
}

func runInNode(t *testing.T, node string, script []byte, base string) []byte {
	file := filepath.Join(t.TempDir(), "bundle.mjs")
	if err := os.WriteFile(file, script, 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), node, "testdata/run.mjs", file, base)
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("run in Node.js: %v", err)
	}
	return out
}

func openLoader(t *testing.T, script []byte, base string) js.Loader {
	fetcher, err := capability.NewFetcher(capability.FetchConfig{
		Origins: []string{base}, Networks: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}, MaxRequests: 100,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = fetcher.Close() })
	l, err := js.Open(t.Context(), js.Spec{
		Name: "bundle.mjs", Source: script, Worker: []string{os.Args[0], workerArgument}, Timeout: time.Minute,
		Capabilities: capability.Set{Fetch: fetcher, Settings: map[string]string{"base": base}},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l
}

func load(t *testing.T, l js.Loader, key string) []byte {
	result, err := l.Load(t.Context(), loader.Request{Key: key})
	if err != nil {
		t.Fatal(err)
	}
	return result.Value
}

const workerArgument = "js-worker"

// TestMain lets the test binary serve as the sandboxed worker.
func TestMain(m *testing.M) {
	if len(os.Args) < 2 || os.Args[1] != workerArgument {
		prereq.Suite("system")
		os.Exit(m.Run())
	}
	if err := worker.Serve(); err != nil {
		log.Fatal(err)
	}
}
