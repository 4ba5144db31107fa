package deploy

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/deploy/trial"
	"github.com/cocache/cocache/internal/wait"
)

func TestQueueIsBoundedAndRunsUrgentJobsFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, finish := newQueue(), make(chan struct{})
		begun := make(chan int, 4*workers)
		add := func(n int, p priority) {
			q.merge(fmt.Sprint(n), p, func() {
				begun <- n
				<-finish
			})
		}
		for n := range 3 * workers {
			add(n, routine)
		}
		synctest.Wait()
		if len(begun) != workers {
			t.Errorf("%d jobs are running, want %d", len(begun), workers)
		}
		for len(begun) > 0 {
			<-begun
		}
		add(3*workers-1, urgent)
		finish <- struct{}{}
		if n := <-begun; n != 3*workers-1 {
			t.Errorf("job %d ran before the urgent one", n)
		}
		close(finish)
		q.close()
		if len(begun) != 2*workers-1 {
			t.Errorf("%d further jobs ran, want %d", len(begun), 2*workers-1)
		}
	})
}

func TestSlowNamespaceIsSyncedOnceMoreAndBlocksNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, finish := newQueue(), make(chan struct{})
		var slow, other atomic.Int64
		for range 2 * workers {
			q.merge("slow", urgent, func() {
				slow.Add(1)
				<-finish
			})
			synctest.Wait()
		}
		q.merge("other", routine, func() { other.Add(1) })
		synctest.Wait()
		if slow.Load() != 1 || other.Load() != 1 {
			t.Errorf("%d slow jobs and %d others have begun, want one of each", slow.Load(), other.Load())
		}
		close(finish)
		q.close()
		if slow.Load() != 2 || len(q.turns.Keys()) > 0 {
			t.Errorf("%d slow jobs ran, and %v still have a turn", slow.Load(), q.turns.Keys())
		}
	})
}

// compilingLoader needs one of a few compilers. The code "slow" keeps it until the context ends.
type compilingLoader struct {
	instance
	tenant    string
	compilers *wait.FairSemaphore
	compiling *atomic.Int64
}

func (l *compilingLoader) Check(ctx context.Context, r Release, _ trial.Check) (trial.Report, error) {
	return trial.Report{}, l.compile(ctx, r)
}

func (l *compilingLoader) compile(ctx context.Context, r Release) error {
	release, err := l.compilers.Await(ctx, l.tenant)
	if err != nil {
		return err
	}
	defer release()
	l.compiling.Add(1)
	defer l.compiling.Add(-1)
	if codeOf(ctx, r) == "slow" {
		<-ctx.Done()
	}
	return ctx.Err()
}

func (l *compilingLoader) Activate(ctx context.Context, r Release) error {
	if err := l.compile(ctx, r); err != nil {
		return err
	}
	return l.instance.Activate(ctx, r)
}

func TestSlowCompilationsDelayNeitherReportsNorOtherTenants(t *testing.T) {
	for _, slowAtUpload := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			f := newFleet(t)
			a, b, compilers := f.startHost(0), f.startHost(0), wait.NewFairSemaphore("compilations", 2)
			var compiling atomic.Int64
			var slow []string
			for i := range workers + 1 {
				slow = append(slow, fmt.Sprint("slow~id~ns", i))
			}
			const other = "other~id~ns"
			for _, name := range append(slices.Clone(slow), other) {
				a.open(name, &instance{})
				ns, _ := b.Namespace(t.Context(), name)
				b.NewFollower(b.cfg, ns, &compilingLoader{tenant: ns.TenantName(), compilers: compilers, compiling: &compiling}).Start()
			}
			uploader := a
			if slowAtUpload {
				uploader = b
			}
			for _, name := range slow {
				go func() { _, _ = uploader.Deploy(t.Context(), Request{Namespace: name}, config.Wasm, []byte("slow")) }()
			}
			elapse(2 * missedReports * heartbeat)
			if n := a.listed(slow[0]); n != 2 || compiling.Load() == 0 {
				t.Errorf("%d instances report during %d compilations, want 2", n, compiling.Load())
			}
			go func() { _, _ = b.Deploy(t.Context(), Request{Namespace: other}, config.Wasm, []byte("quick")) }()
			synctest.Wait()
			if follower, _ := b.follower(other); codeOf(t.Context(), follower.runtime.Running()) != "quick" {
				t.Errorf("slow at upload = %v: another tenant's deployment waits", slowAtUpload)
			}
		})
	}
}
