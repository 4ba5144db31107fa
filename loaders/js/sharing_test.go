package js_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/child"
	"github.com/cocache/cocache/loaders/js"
	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/tests/support/prereq"
	"github.com/cocache/cocache/tests/support/servicetest"
)

// barrier is a namespace whose reads block until it is opened. Scripts read it to stage a schedule.
type barrier struct {
	arrived chan string
	opened  chan struct{}
	reads   atomic.Int64
}

func (b *barrier) Read(ctx context.Context, _, key string) (capability.Read, bool, error) {
	b.reads.Add(1)
	b.arrived <- key
	select {
	case <-b.opened:
		return capability.Read{Value: key, Codec: "string"}, true, nil
	case <-ctx.Done():
		return capability.Read{}, false, ctx.Err()
	}
}

func (b *barrier) awaitReads(t *testing.T, n int) {
	t.Helper()
	for i := range n {
		select {
		case <-b.arrived:
		case <-time.After(30 * time.Second):
			t.Fatalf("only %d of %d reads arrived", i, n)
		}
	}
}

func openWithBarrier(t *testing.T, s js.Spec, source string) (js.Loader, *barrier) {
	t.Helper()
	b := &barrier{arrived: make(chan string, 4096), opened: make(chan struct{})}
	s.Name, s.Source, s.Codec, s.Capabilities.Namespaces = "a.js", []byte(source), "string", b
	if s.Timeout == 0 {
		s.Timeout = 30 * time.Second
	}
	return open(t, s), b
}

func expectLoad(t *testing.T, l js.Loader, key, want string) {
	t.Helper()
	if r, err := l.Load(t.Context(), loader.Request{Key: key}); err != nil || string(r.Value) != want {
		t.Errorf("load %q = %q, %v; want %q", key, r.Value, err, want)
	}
}

func expectLimit(t *testing.T, l js.Loader, key, limit string) {
	t.Helper()
	_, err := l.Load(t.Context(), loader.Request{Key: key})
	if e, ok := errors.AsType[*loader.Error](err); !ok || e.Limit != limit {
		t.Errorf("load %q: error = %v, want the limit %s", key, err, limit)
	}
}

// startEchoes starts n loads, each of which must return its key.
func startEchoes(t *testing.T, l js.Loader, n int) (wait func()) {
	var loads sync.WaitGroup
	for i := range n {
		loads.Go(func() { expectLoad(t, l, strconv.Itoa(i), strconv.Itoa(i)) })
	}
	t.Cleanup(loads.Wait)
	return loads.Wait
}

func inBothStates(t *testing.T, test func(*testing.T, js.Spec)) {
	for _, state := range []js.State{js.Fresh, js.Pooled} {
		t.Run(string(state), func(t *testing.T) { test(t, js.Spec{State: state}) })
	}
}

func withBadKey(body string) string {
	return fmt.Sprintf(`export function load(key, ctx) { if (key === "bad") { %s } return ctx.get("barrier", key) }`, body)
}

func TestDefaultsAllow256WaitingCalls(t *testing.T) {
	inBothStates(t, func(t *testing.T, s js.Spec) {
		l, b := openWithBarrier(t, s, withBadKey(""))
		wait := startEchoes(t, l, 256)
		b.awaitReads(t, 256)
		if n := l.Figures().Instances; n > 8 {
			t.Errorf("%d workers, want at most 8", n)
		}
		close(b.opened)
		wait()
	})
}

func TestRequestsOfOneCallRunInParallel(t *testing.T) {
	l, b := openWithBarrier(t, js.Spec{}, `export const load = async (key, ctx) =>
		(await Promise.all(Array.from({ length: 100 }, () => ctx.get("barrier", key))))[99]`)
	wait := startEchoes(t, l, 1)
	b.awaitReads(t, 64)
	close(b.opened)
	wait()
}

func TestKeyThatExhaustsMemoryIsIsolated(t *testing.T) {
	inBothStates(t, func(t *testing.T, s js.Spec) {
		l, b := openWithBarrier(t, s, withBadKey(`"x".repeat(2 ** 30)`))
		wait := startEchoes(t, l, 5)
		b.awaitReads(t, 5)
		for range 4 {
			expectLimit(t, l, "bad", memory)
		}
		close(b.opened)
		wait()
		if n := b.reads.Load(); n > 2*5 {
			t.Errorf("5 calls made %d reads; only the bad key's first failure may repeat them", n)
		}
	})
}

// needsSecondArena is why a test that allocates nearly all of max-memory runs without the race detector. Go reserves
// its heap in arenas of 64 MiB, and the detector maps twice as much for each one. A worker's limit refuses that.
const needsSecondArena = "under the race detector, a worker's heap cannot exceed 64 MiB"

func TestCallIsNotBlamedForTheHeapOfEarlierCalls(t *testing.T) {
	if testing.Short() {
		t.Skip(needsSecondArena)
	}
	l, _ := openWithBarrier(t, js.Spec{}, `export const load = key =>
		key === "bad" ? "x".repeat(2 ** 30) : new ArrayBuffer(key << 20) && key`)
	for _, mebibytes := range []string{"44", "52", "60"} { // none fits into the space that the others have left
		if _, err := l.Load(t.Context(), loader.Request{Key: mebibytes}); err != nil {
			t.Errorf("%s MiB: %v", mebibytes, err)
		}
	}
	expectLimit(t, l, "bad", memory)
}

func TestRerunAvoidsEveryEnlargedWorker(t *testing.T) {
	if testing.Short() {
		t.Skip(needsSecondArena)
	}
	const workers, callsPerWorker = 4, 64
	l, b := openWithBarrier(t, js.Spec{}, `export const load = (key, ctx) =>
		key.endsWith("MiB") ? new ArrayBuffer(parseInt(key) << 20) && key : ctx.get("barrier", key)`)
	var waits []func()
	for range workers {
		expectLoad(t, l, "44 MiB", "44 MiB")
		waits = append(waits, startEchoes(t, l, callsPerWorker)) // the next call needs another worker
		b.awaitReads(t, callsPerWorker)
	}
	close(b.opened)
	for _, wait := range waits {
		wait()
	}
	expectLoad(t, l, "60 MiB", "60 MiB")
	expectLimit(t, l, "1024 MiB", memory)
	if left := l.Figures().Instances; left < workers-1 {
		t.Errorf("%d of %d workers are left, although only one call exceeded the limit", left, workers)
	}
}

func TestQueuedRerunsStayWithinTheLimitOfWorkers(t *testing.T) {
	if testing.Short() {
		t.Skip(needsSecondArena)
	}
	if err := child.CheckLimit(); err != nil {
		prereq.Missing(t, "a kernel that enforces RLIMIT_DATA", "run the tests outside gVisor")
	}
	const reruns, maxWorkers = 16, 12
	l, b := openWithBarrier(t, js.Spec{}, `export const load = (key, ctx) =>
		new ArrayBuffer(key << 20) && key === "60" ? ctx.get("barrier", key) : key`)
	var loads sync.WaitGroup
	t.Cleanup(loads.Wait)
	for n := range reruns {
		expectLoad(t, l, "44", "44")
		loads.Go(func() { expectLoad(t, l, "60", "60") })
		servicetest.Eventually(t, "the call has failed in the enlarged worker", func() bool {
			return int(l.Figures().Reruns[memory]) > n
		})
	}
	close(b.opened)
	loads.Wait()
	if workers := l.Figures().Instances; workers > maxWorkers {
		t.Errorf("%d workers, want at most %d", workers, maxWorkers)
	}
}

func TestCallThatHadAllOfTheMemoryIsNotRerun(t *testing.T) {
	l, _ := openWithBarrier(t, js.Spec{}, `export const load = key => "x".repeat(key << 20).slice(0, 1)`)
	if _, err := l.Load(t.Context(), loader.Request{Key: "0"}); err != nil {
		t.Fatal(err)
	}
	expectLimit(t, l, "1024", memory)
	if reruns := l.Figures().Reruns; len(reruns) > 0 {
		t.Errorf("reruns = %v, want none", reruns)
	}
}

func TestCallsThatOnlyFitAloneSucceed(t *testing.T) {
	l, b := openWithBarrier(t, js.Spec{}, `export async function load(key, ctx) {
		const held = new Uint8Array(24 << 20)
		await ctx.get("barrier", key)
		return held.length && key
	}`)
	wait := startEchoes(t, l, 6)
	b.awaitReads(t, 6)
	close(b.opened)
	wait()
	if reruns := l.Figures().Reruns; reruns[loader.LimitMemory] == 0 {
		t.Errorf("reruns = %v, want some for %s", reruns, loader.LimitMemory)
	}
}

func TestEndlessCallSparesItsNeighbors(t *testing.T) {
	for name, body := range map[string]string{"loop": `for (;;);`, "native code": `/^((a+)\2?)+$/.test("a".repeat(40) + "b")`} {
		t.Run(name, func(t *testing.T) {
			inBothStates(t, func(t *testing.T, s js.Spec) {
				l, b := openWithBarrier(t, s, withBadKey(`ctx.get("barrier", key);`+body))
				timeouts := js.ManualTimeouts(l)
				oneComputes := func() bool { return js.CountCalls(l, guest.Computing) == 1 && js.CountCalls(l, guest.Waiting) == 0 }
				wait := startEchoes(t, l, 5)
				b.awaitReads(t, 5)
				var bad sync.WaitGroup
				var ended atomic.Bool
				t.Cleanup(bad.Wait)
				bad.Go(func() {
					expectLimit(t, l, "bad", timeout)
					ended.Store(true)
				})
				b.awaitReads(t, 1)
				close(b.opened)

				// The neighbors started first, so those that the endless call blocks time out first.
				servicetest.Eventually(t, "the neighbors have finished or are blocked", oneComputes)
				for range 5 {
					(<-timeouts)()
				}
				wait()
				servicetest.Eventually(t, "the endless call has timed out", func() bool {
					for oneComputes() && len(timeouts) > 0 {
						(<-timeouts)()
					}
					return ended.Load()
				})
				expectLoad(t, l, "next", "next")
			})
		})
	}
}

func TestStuckWorkerFinishesItsOtherCalls(t *testing.T) {
	// No script code runs between the read and the match, so the call cannot be interrupted there.
	l, b := openWithBarrier(t, js.Spec{}, withBadKey(`
		const read = ctx.get.bind(ctx, "barrier", key), match = RegExp.prototype.test.bind(/^((a+)\2?)+$/, "a".repeat(40) + "b")
		Array.of(read, match).forEach(Function.prototype.call, Function.prototype.call)`))
	wait := startEchoes(t, l, 5)
	b.awaitReads(t, 5)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	result := make(chan error, 1)
	go func() {
		_, err := l.Load(ctx, loader.Request{Key: "bad"})
		result <- err
	}()
	b.awaitReads(t, 1)
	cancel()
	if err := <-result; !errors.Is(err, context.Canceled) {
		t.Errorf("error = %v", err)
	}
	close(b.opened)
	wait()
	if f, n := l.Figures(), b.reads.Load(); n != 6 || f.Restarts != 1 {
		t.Errorf("%d reads and %d restarts, want 6 and 1", n, f.Restarts)
	}
}
