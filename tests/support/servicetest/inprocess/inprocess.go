// Package inprocess runs the service in a test's own process, where the race detector and the
// fuzzer can observe it. It is apart from servicetest so that other tests need not link the service.
package inprocess

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"testing"

	"github.com/cocache/cocache/host"
	"github.com/cocache/cocache/host/config"
)

// Serve opens and runs a service until stop is called or the test ends.
func Serve(t testing.TB, cfg *config.Config, options host.Options) (h *host.Host, stop func()) {
	t.Helper()
	dir := t.TempDir() // instead of the user's home directory
	cfg.Disk.Dir = cmp.Or(cfg.Disk.Dir, dir)
	if read := options.Read; read != nil {
		options.Read = func() (*config.Config, error) {
			next, err := read()
			if err == nil {
				next.Disk.Dir = cmp.Or(next.Disk.Dir, dir)
			}
			return next, err
		}
	}
	h, err := host.Open(t.Context(), cfg, options)
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	running, drain := context.WithCancel(context.Background())
	go func() { ended <- h.Run(running) }()
	stop = sync.OnceFunc(func() {
		drain()
		if err := errors.Join(<-ended, h.Close()); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(stop)
	return h, stop
}
