package worker

import (
	"context"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cocache/cocache/loaders/capability"
)

func awaitHostBytes(t *testing.T, p *Process, least, most int64) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); p.HostBytes() < least || p.HostBytes() > most; time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Errorf("the host holds %d bytes, want %d to %d", p.HostBytes(), least, most)
			return
		}
	}
}

func TestRequestsThatShareATextCountSeparately(t *testing.T) {
	const requests, size = 8, 60_000
	p := startScript(t, `async function load(key, ctx) {
		const headers = { a: "a".repeat(60000) }
		await Promise.all(Array.from({ length: 8 }, () => ctx.fetch("http://a.test/", { headers })))
		return 1
	}`)
	var arrived atomic.Int64
	counted := make(chan struct{})
	fetch := func(context.Context, string) error {
		if arrived.Add(1) == requests {
			awaitHostBytes(t, p, requests*size, 10*requests*size)
			close(counted)
		}
		<-counted
		return nil
	}
	if err := run(t.Context(), p, &fetchHook{fetch: fetch}); err != nil {
		t.Error(err)
	}
	awaitHostBytes(t, p, 0, 0)
}

// getHook is a host that calls a function for each value.
type getHook struct {
	counting
	get func() string
}

func (h *getHook) Get(context.Context, string, string) (capability.Read, bool, error) {
	return capability.Read{Value: h.get(), Codec: "string"}, true, nil
}

func TestValuesCountUntilTheWorkerTakesThem(t *testing.T) {
	const requests, size = 8, 512 << 10
	cached := strings.Repeat("a", size)
	for name, c := range map[string]struct {
		value func() string
		held  int64 // values, with the two copies of the one that is being written
	}{
		"copies": {func() string { return strings.Clone(cached) }, requests + 1},
		"cached": {func() string { return cached }, 3},
	} {
		t.Run(name, func(t *testing.T) {
			p := startScript(t, `async function load(key, ctx) {
				await Promise.all(Array.from({ length: 8 }, () => ctx.get("other", "key").then(() => 0)))
				return 1
			}`)
			var arrived atomic.Int64
			stopped, done := make(chan struct{}), make(chan error)
			get := func() string {
				if arrived.Add(1) == requests {
					_ = syscall.Kill(p.PID(), syscall.SIGSTOP)
					close(stopped)
				}
				<-stopped
				return c.value()
			}
			go func() { done <- run(t.Context(), p, &getHook{get: get}) }()
			<-stopped
			awaitHostBytes(t, p, c.held*size, c.held*size+size/2)
			_ = syscall.Kill(p.PID(), syscall.SIGCONT)
			if err := <-done; err != nil {
				t.Error(err)
			}
			awaitHostBytes(t, p, 0, 0)
		})
	}
}
