package js_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/internal/sched"
	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/js"
	"github.com/cocache/cocache/runtime/loader"
)

// crowdingReader answers a read when two other loads of the account are computing. They do so for busyTime.
type crowdingReader struct {
	account  *sched.Account
	busyTime time.Duration
	loads    sync.WaitGroup
	finished atomic.Bool
}

func leased(key string) loader.Request {
	return loader.Request{Key: key, LeaseEnd: time.Now().Add(time.Hour)}
}

func (r *crowdingReader) compute(work func(*sched.Task)) {
	_ = r.account.Run(context.Background(), []loader.Request{leased("other")}, time.Hour, func(ctx context.Context) error {
		task, err := r.account.Start(ctx, nil)
		defer task.End()
		work(task)
		return err
	})
}

func (r *crowdingReader) Read(context.Context, string, string) (capability.Read, bool, error) {
	var started sync.WaitGroup
	started.Add(2)
	for range 2 {
		r.loads.Go(func() {
			r.compute(func(*sched.Task) {
				started.Done()
				started.Wait()
				time.Sleep(r.busyTime)
				r.finished.Store(true)
			})
		})
	}
	started.Wait()
	return capability.Read{}, false, nil
}

// loadBehindOthers loads a key of a costly script, whose ctx.get returns while its CPU is taken.
func loadBehindOthers(t *testing.T, spec js.Spec, busyTime time.Duration, body string) {
	t.Helper()
	r := &crowdingReader{account: sched.New(1).Account(sched.AccountOptions{MaxWait: generous}), busyTime: busyTime}
	for range 2 {
		r.compute(func(task *sched.Task) { task.Charge(time.Second) })
	}
	spec.Name, spec.Codec, spec.CPU, spec.Capabilities = "loader.js", "raw", r.account, capability.Set{Namespaces: r}
	spec.Source = []byte(`export async function load(key, ctx) {` + body + `}`)
	res, err := open(t, spec).Load(t.Context(), leased("k"))
	if err != nil || string(res.Value) != "done" || !r.finished.Load() {
		t.Errorf("got %q, %v; an earlier computation has finished: %v", res.Value, err, r.finished.Load())
	}
	r.loads.Wait()
}

func TestCallAwaitsItsTurnAfterARequest(t *testing.T) {
	for name, spec := range map[string]js.Spec{"fresh": {}, "pooled": {State: js.Pooled}, "shared": {Isolation: js.Shared}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			loadBehindOthers(t, spec, 300*time.Millisecond, `await ctx.get("n", "k"); return "done"`)
		})
	}
}

func TestTimeoutAndTimersStandStillUntilTheTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		loadBehindOthers(t, js.Spec{Isolation: js.Trusted, Timeout: 2 * time.Second}, 5*time.Second, `
			const signal = AbortSignal.timeout(1000)
			await ctx.get("n", "k")
			await new Promise((resolve) => setTimeout(resolve, 500))
			return signal.aborted ? "aborted" : "done"`)
		time.Sleep(time.Second) // for the scheduler's last tick
	})
}
