package loading

import (
	"context"
	"log"
	"log/slog"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/compiler"
)

func TestMain(m *testing.M) {
	if !compiler.Requested() {
		os.Exit(m.Run())
	}
	if err := compiler.Serve(os.Stdin, os.Stdout); err != nil {
		log.Fatal(err)
	}
}

// observedContext calls observe from Err, which Opener.open calls before it opens a loader.
type observedContext struct {
	context.Context
	observe func()
}

func (c observedContext) Err() error {
	c.observe()
	return c.Context.Err()
}

func TestModuleKeepsCompilerSlotWhileOpening(t *testing.T) {
	t.Setenv("CACHE_DIRECTORY", t.TempDir())
	module, err := os.ReadFile("../../loaders/wasm/testdata/guest-c/guest.wasm")
	if err != nil {
		t.Fatal(err)
	}
	cfg, err := config.Load("test.yaml", strings.NewReader("version: 1\ndeploy: { key: k }\nnamespaces: { u: { loader: { deployable: true } } }"), nil)
	if err != nil {
		t.Fatal(err)
	}
	ns := cfg.Namespaces[0]
	ns.Loader = ns.Loader.WithCode(config.Wasm, module)
	o := NewOpener(slog.New(slog.DiscardHandler), []string{os.Args[0]})
	var held atomic.Bool
	ctx := observedContext{t.Context(), func() { held.Store(len(o.uploadSlots) == 1) }}
	if err := o.Check(ctx, ns, cfg.Deploy, nil, nil); err != nil {
		t.Fatal(err)
	}
	if !held.Load() || len(o.uploadSlots) != 0 {
		t.Errorf("slot held while opening: %t; slots held afterwards: %d", held.Load(), len(o.uploadSlots))
	}
}
