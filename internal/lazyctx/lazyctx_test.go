package lazyctx

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// twins are a context under test and its reference, which consists only of contexts of package context.
type twins struct {
	got, want context.Context
	cancel    func(error) // ends both; may be nil

	gotCalls, wantCalls atomic.Int32 // of Follow and of context.AfterFunc
}

type testKey int

// newChild derives a random kind of context. Deadlines are unique, because either of two equal ones may give the cause.
func newChild(t *testing.T, random *rand.Rand, parent *twins, serial int) *twins {
	child := new(twins)
	deadline := time.Now().Add(time.Duration(1+random.IntN(8))*time.Second + time.Duration(serial))
	want, cancelWant := context.WithCancelCause(parent.want)
	t.Cleanup(func() { cancelWant(nil) })
	child.want = want
	switch kind := random.IntN(9); kind {
	case 0, 1:
		with := [...]func(context.Context, any, any) context.Context{WithValue, context.WithValue}[kind]
		key := testKey(random.IntN(2))
		child.got, child.want = with(parent.got, key, serial), context.WithValue(parent.want, key, serial)
	case 2:
		child.got, child.want = context.WithoutCancel(parent.got), context.WithoutCancel(parent.want)
	case 3:
		late := fmt.Errorf("timeout %d", serial)
		got, cancelGot := context.WithDeadlineCause(parent.got, deadline, late)
		timed, cancelTimed := context.WithDeadlineCause(want, deadline, late)
		child.got, child.want = got, timed
		child.cancel = func(error) { cancelGot(); cancelTimed() }
	case 4, 5:
		c := new(Context)
		c.Begin(parent.got)
		c.SetDeadline(deadline, nil)
		timed, cancelTimed := context.WithDeadline(want, deadline)
		child.got, child.want = c, timed
		child.cancel = func(error) { c.Close(); cancelTimed() }
	case 6:
		c := new(Context)
		c.BeginDetached(parent.got)
		detached, cancel := context.WithCancelCause(context.WithoutCancel(parent.want))
		child.got, child.want = c, detached
		child.cancel = func(cause error) { c.Cancel(cause); cancel(cause) }
	default:
		c := new(Context)
		c.Follow(parent.got, func() { child.gotCalls.Add(1) })
		stop := context.AfterFunc(parent.want, func() { child.wantCalls.Add(1) })
		child.got = c
		child.cancel = func(cause error) {
			if wasLive := want.Err() == nil; c.Cancel(cause) != wasLive {
				t.Errorf("Cancel did not report %v", wasLive)
			}
			stop()
			cancelWant(cause)
		}
	}
	return child
}

// describe calls Done only sometimes, because that changes how a Context keeps its state.
func describe(ctx context.Context, withDone bool) string {
	isDone := false
	if withDone {
		select {
		case <-ctx.Done():
			isDone = true
		default:
		}
	}
	deadline, hasDeadline := ctx.Deadline()
	return fmt.Sprint(isDone, ctx.Err(), context.Cause(ctx), deadline, hasDeadline, ctx.Value(testKey(0)), ctx.Value(testKey(1)))
}

func TestRandomTreesBehaveLikePackageContext(t *testing.T) {
	for seed := range uint64(200) {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			all := []*twins{{got: context.Background(), want: context.Background()}}
			for step := range 40 {
				chosen := all[max(len(all)-1-random.IntN(5), 0)]
				switch action := random.IntN(8); {
				case action == 0:
					time.Sleep(time.Second)
				case action == 1 && chosen.cancel != nil:
					chosen.cancel([]error{nil, fmt.Errorf("cause %d", step)}[random.IntN(2)])
				default:
					all = append(all, newChild(t, random, chosen, step))
				}
				synctest.Wait()
				for i, c := range all {
					withDone := random.IntN(20) == 0
					got := fmt.Sprint(c.gotCalls.Load(), describe(c.got, withDone))
					if want := fmt.Sprint(c.wantCalls.Load(), describe(c.want, withDone)); got != want {
						t.Fatalf("seed %d, step %d, context %d: %s; want %s", seed, step, i, got, want)
					}
				}
			}
			time.Sleep(time.Minute) // the remaining timers
		})
	}
}

func TestEndCrossesOtherContextsAtOnce(t *testing.T) {
	outer, cancel := context.WithCancel(t.Context())
	var c Context
	c.Begin(outer)
	before := runtime.NumGoroutine()
	inner, stop := context.WithCancel(context.WithValue(&c, testKey(0), 0))
	defer stop()
	if started := runtime.NumGoroutine() - before; started > 0 {
		t.Errorf("a derived context has started %d goroutines", started)
	}
	cancel()
	if c.Err() == nil || inner.Err() == nil {
		t.Errorf("after the parent's end, the errors are %v and %v", c.Err(), inner.Err())
	}
}

func TestOnDueReplacesTheEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c Context
		var calls atomic.Int32
		count := func() { calls.Add(1) }
		c.Begin(context.Background())
		c.SetDeadline(time.Now().Add(time.Second), count)
		c.SetDeadline(time.Now().Add(3*time.Second), count)
		time.Sleep(2 * time.Second)
		if calls.Load() != 0 {
			t.Error("a deadline that was moved has fired")
		}
		time.Sleep(2 * time.Second)
		if calls.Load() != 1 || c.Err() != nil {
			t.Errorf("after the deadline: %d calls and the error %v", calls.Load(), c.Err())
		}

		c.SetDeadline(time.Now().Add(time.Second), count)
		c.Cancel(nil)
		time.Sleep(2 * time.Second)
		if stopped := c.Close(); stopped || calls.Load() != 2 {
			t.Errorf("after Cancel: %d calls, and Close reports %v", calls.Load(), stopped)
		}

		c.SetDeadline(time.Now().Add(time.Second), count)
		stopped := c.Close()
		time.Sleep(2 * time.Second)
		if !stopped || calls.Load() != 2 {
			t.Errorf("after Close: %d calls, and it reports %v", calls.Load(), stopped)
		}
	})
}

// endedByItself ends without its parent, as a context that merges two others may.
type endedByItself struct{ context.Context }

func (endedByItself) Err() error { return context.DeadlineExceeded }

func TestDetachedContextHidesTheCauseOfItsParent(t *testing.T) {
	reader, leave := context.WithCancelCause(t.Context())
	var c Context
	c.BeginDetached(reader)
	leave(errors.New("the reader has left"))
	got, want := context.Cause(endedByItself{&c}), context.Cause(endedByItself{context.WithoutCancel(reader)})
	if got != want {
		t.Errorf("the cause is %q; want %q", got, want)
	}
}

func TestPrintingReadsNoState(t *testing.T) {
	owner := &struct {
		Context
		key string
	}{key: "private"}
	owner.Begin(t.Context())
	for _, ctx := range []context.Context{owner, WithValue(owner, testKey(0), "private")} {
		before := fmt.Sprint(ctx)
		owner.SetDeadline(time.Now().Add(time.Hour), nil)
		if after := fmt.Sprint(ctx); after != before || strings.Contains(after, "private") {
			t.Errorf("a context is printed as %s, and then as %s", before, after)
		}
	}
	owner.Close()
}

func TestConcurrentChildrenEndWithTheirRoot(t *testing.T) {
	for range 100 {
		outer, cancel := context.WithCancelCause(t.Context())
		var root Context
		root.Begin(outer)
		var users sync.WaitGroup
		for range 4 {
			users.Go(func() {
				var first, second Context // the second starts another tree
				first.Begin(&root)
				defer first.Close()
				first.SetDeadline(time.Now().Add(time.Hour), nil)
				between, stop := context.WithCancel(&first)
				defer stop()
				second.Begin(between)
				<-second.Done()
				if cause := context.Cause(&second); cause != io.EOF || first.Err() != context.Canceled {
					t.Errorf("the cause is %v, and the outer error %v", cause, first.Err())
				}
			})
		}
		users.Go(func() { cancel(io.EOF) })
		users.Wait()
	}
}
