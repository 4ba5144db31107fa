package js_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/js"
	"github.com/cocache/cocache/loaders/loadmem"
	"github.com/cocache/cocache/runtime/loader"
)

func TestAScriptCannotHandleTheServicesLackOfMemory(t *testing.T) {
	t.Parallel()
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(make([]byte, 7<<20)) }))
	defer origin.Close()
	fetcher, err := capability.NewFetcher(capability.FetchConfig{
		Origins: []string{origin.URL}, Networks: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = fetcher.Close() }()

	const source = `export async function load(key) {
		try {
			if (key === "small") return "fits"
			if (key !== "heap") return (await fetch(key)).statusText
			const blocks = []
			for (;;) blocks.push(new Uint8Array(1 << 20).fill(1))
		} catch {
			return "handled"
		}
	}`
	errNoMemory := fmt.Errorf("no memory: %w", loader.ErrHostResources)
	for name, c := range map[string]struct {
		isolation          js.Isolation
		key                string
		ceiling, maxMemory int64
	}{
		"a worker's heap":        {js.Process, "heap", 100 << 20, 1 << 30},
		"a shared worker's heap": {js.Shared, "heap", 100 << 20, 1 << 30},
		"a response":             {js.Trusted, origin.URL, 4 << 20, 0},
	} {
		t.Run(name, func(t *testing.T) {
			budget := loadmem.New(1 << 30)
			t.Cleanup(budget.Close)
			s := js.NewSupervisor(workerCommand, budget)
			t.Cleanup(s.Close)
			budget.SetCeiling(loadmem.Ceiling{Bytes: c.ceiling, Reserve: c.ceiling / 5, Err: errNoMemory, Warn: func(string, int64) {}})
			l := open(t, js.Spec{
				Name: "greedy.js", Source: []byte(source), Codec: "string", Isolation: c.isolation, Supervisor: s,
				MaxMemory: c.maxMemory, Timeout: time.Minute, Capabilities: capability.Set{Fetch: fetcher},
			})
			if r, err := l.Load(t.Context(), loader.Request{Key: c.key}); !errors.Is(err, errNoMemory) {
				t.Errorf("got %q and the error %v", r.Value, err)
			}
			expectLoad(t, l, "small", "fits")
			if f := l.Figures(); f.Crashes != 0 || f.LimitHits[loader.LimitMemory] != 0 {
				t.Errorf("the script is blamed: %+v", f)
			}
		})
	}
}

// lateHost keeps the budget's monitor waiting while it is locked.
type lateHost struct {
	sync.Mutex
	isAwaited atomic.Bool // the monitor has found it locked
}

func (h *lateHost) Measure(loadmem.Size) loadmem.Usage {
	if !h.TryLock() {
		h.isAwaited.Store(true)
		h.Lock()
	}
	defer h.Unlock()
	return loadmem.Usage{}
}

func (*lateHost) Fit(int64, int64, bool) {}

func TestAWorkerStopsAtTheCeilingWhileTheMonitorIsLate(t *testing.T) {
	t.Parallel()
	const source = `export function load(mebibytes) {
		const blocks = []
		while (blocks.length < mebibytes) blocks.push(new Uint8Array(1 << 20))
		for (const block of blocks) for (let i = 0; i < block.length; i += 4096) block[i] = 1
		return "fits"
	}`
	errNoMemory := fmt.Errorf("no memory: %w", loader.ErrHostResources)
	budget, host := loadmem.New(1<<30), new(lateHost)
	t.Cleanup(budget.Close)
	s := js.NewSupervisor(workerCommand, budget)
	t.Cleanup(s.Close)
	budget.SetCeiling(loadmem.Ceiling{Bytes: 80 << 20, Reserve: 16 << 20, Host: host, Err: errNoMemory, Warn: func(string, int64) {}})
	l := open(t, js.Spec{
		Name: "greedy.js", Source: []byte(source), Codec: "string", Isolation: js.Process, Supervisor: s,
		MaxMemory: 1 << 30, Timeout: time.Minute,
	})
	host.Lock()
	ctx, cancel := context.WithCancel(t.Context())
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer cancel()
	watcher.Go(func() {
		defer host.Unlock()
		for budget.Shortage() <= 0 && wait.Sleep(ctx, time.Millisecond) {
		}
		wait.Sleep(ctx, 300*time.Millisecond) // in which a running worker would grow
		if shortage := budget.Shortage(); shortage > 100<<20 {
			t.Errorf("the worker has grown until %d MiB are missing", shortage>>20)
		}
	})
	expectLoad(t, l, "24", "fits") // growth that has room needs no monitor
	if r, err := l.Load(t.Context(), loader.Request{Key: "250"}); !errors.Is(err, errNoMemory) {
		t.Errorf("got %q and the error %v", r.Value, err)
	}
}

// A call that computes moves to a dedicated worker, so this one grows in native code, which cannot be interrupted.
func TestASharedWorkerStopsAboveTheCeilingWhileTheMonitorIsLate(t *testing.T) {
	t.Parallel()
	const source = `export function load() { return String(new Uint8Array(64 << 20).fill(1).length) }`
	errNoMemory := fmt.Errorf("no memory: %w", loader.ErrHostResources)
	budget, host := loadmem.New(1<<30), new(lateHost)
	t.Cleanup(budget.Close)
	s := js.NewSupervisor(workerCommand, budget)
	t.Cleanup(s.Close)
	ceiling := loadmem.Ceiling{Bytes: 1 << 30, Host: host, Err: errNoMemory, Warn: func(string, int64) {}}
	budget.SetCeiling(ceiling)
	l := open(t, js.Spec{Name: "greedy.js", Source: []byte(source), Codec: "string", Isolation: js.Shared, Supervisor: s, MaxMemory: 1 << 30})
	pids := js.SharedPIDs(l)
	if len(pids) != 1 {
		t.Fatalf("the script is in the shared workers %v", pids)
	}
	isStopped := func() bool {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pids[0]))
		return err == nil && strings.Contains(string(stat), ") T ")
	}
	ceiling.Bytes = 1 << 20
	js.OnAttempt(l, func() { budget.SetCeiling(ceiling) }) // any sooner, and the idle worker would be closed

	var call sync.WaitGroup
	defer call.Wait()
	host.Lock()
	defer host.Unlock()
	ctx, cancel := context.WithTimeout(t.Context(), generous)
	defer cancel()
	for !host.isAwaited.Load() && wait.Sleep(ctx, time.Millisecond) {
	}
	call.Go(func() {
		if r, err := l.Load(t.Context(), loader.Request{Key: "k"}); !errors.Is(err, errNoMemory) {
			t.Errorf("got %q and the error %v", r.Value, err)
		}
	})
	for !isStopped() && wait.Sleep(ctx, time.Millisecond) {
	}
	if wait.Sleep(ctx, 300*time.Millisecond); !isStopped() {
		t.Error("the shared worker does not wait for the monitor")
	}
}

// Greedy scripts could end each new shared worker before the quiet one is compiled.
func TestAScriptGetsADedicatedWorkerIfItsSharedOneIsEndedForMemory(t *testing.T) {
	t.Parallel()
	budget := loadmem.New(1 << 30)
	t.Cleanup(budget.Close)
	s := js.NewSupervisor(workerCommand, budget)
	t.Cleanup(s.Close)
	spec := js.Spec{Name: "a.js", Source: []byte(`export const load = () => "fits"`), Codec: "string", Isolation: js.Shared, Supervisor: s}
	waiting, ended, free := js.OccupyCompilers(open(t, spec))
	var stage sync.WaitGroup
	defer stage.Wait()
	ctx, cancel := context.WithTimeout(t.Context(), generous)
	defer cancel()
	stage.Go(func() {
		for !waiting() && wait.Sleep(ctx, time.Millisecond) {
		}
		budget.SetCeiling(loadmem.Ceiling{Bytes: 1 << 20, Err: loader.ErrHostResources, Warn: func(string, int64) {}})
		for !ended() && wait.Sleep(ctx, time.Millisecond) {
		}
		budget.SetCeiling(loadmem.Ceiling{})
		free()
	})
	spec.Capabilities.Namespace = "quiet"
	quiet := open(t, spec)
	if pids := js.SharedPIDs(quiet); len(pids) > 0 {
		t.Errorf("the script has queued again for the shared workers %v", pids)
	}
	expectLoad(t, quiet, "k", "fits")
	if len(js.SharedPIDs(quiet)) != 1 {
		t.Error("the script does not return to a shared worker")
	}
}

// slowLog delays the goroutine that reads a worker's messages, when the script logs "delay".
type slowLog struct {
	delay  time.Duration
	delays atomic.Int64
}

func (l *slowLog) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "delay") && l.delays.Add(1) == 1 {
		time.Sleep(l.delay)
	}
	return len(line), nil
}

// The timeout expires while the worker is stopped, and before the service has read the message that says so.
func TestAStopForGrowthDoesNotCountTowardTheTimeout(t *testing.T) {
	t.Parallel()
	const timeout = 4 * time.Second
	const source = `export function load() {
		console.error("delay")
		const blocks = []
		while (blocks.length < 24) blocks.push(new Uint8Array(1 << 20))
		for (const block of blocks) for (let i = 0; i < block.length; i += 4096) block[i] = 1
		return "fits"
	}`
	budget, log := loadmem.New(1<<30), &slowLog{delay: timeout + timeout/4}
	t.Cleanup(budget.Close)
	s := js.NewSupervisor(workerCommand, budget)
	t.Cleanup(s.Close)
	l := open(t, js.Spec{
		Name: "growing.js", Source: []byte(source), Codec: "string", Isolation: js.Process, Supervisor: s, MaxMemory: 1 << 30,
		Capabilities: capability.Set{Log: slog.New(slog.NewTextHandler(log, nil))},
	})
	js.SetTimeout(l, timeout)
	expectLoad(t, l, "k", "fits")
	if runs := log.delays.Load(); runs != 1 {
		t.Errorf("the script ran %d times", runs)
	}
}
