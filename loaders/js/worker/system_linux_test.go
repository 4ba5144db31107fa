package worker

import (
	"context"
	"errors"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/child"
	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/tests/support/prereq"
)

func startScript(t *testing.T, source string) *Process {
	t.Helper()
	p, err := startLoaded(t.Context(), []string{os.Args[0], "worker"}, &Spec{
		Name: "a.js", Source: []byte(source),
		Script: guest.Script{Codec: "json", MaxOutput: 1 << 20}, MaxMemory: 16 << 20,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	return p
}

// fetchHook is a host that calls a function for each fetch.
type fetchHook struct {
	counting
	fetch func(ctx context.Context, url string) error
}

func (h *fetchHook) Fetch(ctx context.Context, r capability.FetchRequest) (capability.FetchResponse, error) {
	return capability.FetchResponse{Status: 200}, h.fetch(ctx, r.URL)
}

func TestCallSurvivesTerminationSignals(t *testing.T) {
	p := startScript(t, `async function load(key, ctx) { await ctx.fetch("http://a.test/"); await ctx.sleep(50); return 1 }`)
	signal := func(context.Context, string) error {
		return errors.Join(syscall.Kill(p.PID(), syscall.SIGTERM), syscall.Kill(p.PID(), syscall.SIGINT))
	}
	if err := run(t.Context(), p, &fetchHook{fetch: signal}); err != nil {
		t.Error(err)
	}
}

func TestAbortCancelsTheHostsRequest(t *testing.T) {
	p := startScript(t, `async function load() {
		const controller = new AbortController()
		fetch("http://a.test/slow", { signal: controller.signal }).catch(() => {})
		await fetch("http://a.test/began")
		controller.abort()
		await fetch("http://a.test/canceled")
		return 1
	}`)
	events := map[string]chan struct{}{"http://a.test/began": make(chan struct{}), "http://a.test/canceled": make(chan struct{})}
	fetch := func(ctx context.Context, url string) error {
		if events[url] == nil {
			close(events["http://a.test/began"])
			defer close(events["http://a.test/canceled"])
		}
		select {
		case <-events[url]:
		case <-ctx.Done():
		}
		return ctx.Err()
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	if err := run(ctx, p, &fetchHook{fetch: fetch}); err != nil {
		t.Error(err)
	}
}

func TestMemoryIsWatchedWhenTheKernelIgnoresTheLimit(t *testing.T) {
	ignored := errors.New("the limit has no effect")
	checkLimit = func() error { return ignored }
	defer func() { checkLimit = child.CheckLimit }()
	p := startScript(t, `async function load(key, ctx) {
		const held = Array.from({ length: 12 }, () => "x".repeat(8 << 20))
		await ctx.sleep(10000)
		return held.length
	}`)
	if !errors.Is(p.Unconfined, ignored) {
		t.Errorf("warning = %v", p.Unconfined)
	}
	err := run(t.Context(), p, &counting{})
	if e, ok := errors.AsType[*loader.Error](err); !ok || e.Limit != loader.LimitMemory || !p.overLimit.Load() {
		t.Errorf("error = %v, want the memory limit from the watcher", err)
	}
}

func TestDescriptorShortageIsTheHostsFailure(t *testing.T) {
	var old syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &old); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Max: old.Max}); err != nil {
		t.Fatal(err)
	}
	_, err := startLoaded(t.Context(), []string{os.Args[0], "worker"}, &Spec{})
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &old); err != nil {
		t.Fatal(err)
	}
	if !errors.Is(err, loader.ErrHostResources) {
		t.Errorf("error = %v", err)
	}
}

// The kernel grants the one mapping that exceeds the limit. Most such calls end before the
// collection that their allocation has started.
func TestCallThatExceedsTheMemoryLimitAtItsEndFailsItself(t *testing.T) {
	if err := child.CheckLimit(); err != nil {
		prereq.Missing(t, "a kernel that enforces RLIMIT_DATA", "run the tests outside gVisor")
	}
	for range 20 {
		p := startScript(t, `function load(key) { return key === "k" ? 0 : new ArrayBuffer(60 << 20).byteLength }`)
		if err := run(t.Context(), p, &counting{}); err != nil {
			t.Fatal(err)
		}
		_, err := p.Run(t.Context(), &counting{}, guest.Call{Requests: []loader.Request{{Key: "large"}}})
		if e, ok := errors.AsType[*loader.Error](err); !ok || e.Limit != loader.LimitMemory {
			t.Fatalf("error = %v, want the memory limit", err)
		}
	}
}

func TestBodiesOfUnansweredRequestsCountAgainstMemory(t *testing.T) {
	p := startScript(t, `async function load(key, ctx) {
		const body = new Uint8Array(2 << 20)
		for (let i = 0; i < 60; i++) {
			ctx.fetch("http://a.test/slow", { method: "POST", body }).catch(() => {})
			await ctx.fetch("http://a.test/quick")
		}
		return 1
	}`)
	fetch := func(ctx context.Context, url string) error {
		if url == "http://a.test/slow" {
			<-ctx.Done()
		}
		return nil
	}
	err := run(t.Context(), p, &fetchHook{fetch: fetch})
	if limit, ok := errors.AsType[*loader.Error](err); !ok || limit.Limit != loader.LimitMemory {
		t.Errorf("got %v, want the memory limit", err)
	}
}
