package cache

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"runtime/debug"
	"sync"
	"time"

	"github.com/cocache/cocache/runtime/codec"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/flight"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/loader"
)

// loaded is a loader's answer, checked and ready to store.
type loaded struct {
	l1.Fill
	NoStore bool
	late    bool // the flight was overdue: it is for the leader's caller alone
}

// errOverdue: the load took longer than loads.timeout and brought nothing.
var errOverdue = errors.New("overdue")

// errExited: a Go loader did not return, but ended the goroutine that it was called on.
var errExited = loader.Failf("the loader called runtime.Goexit")

func (r *read) loadError(err error) error {
	if errors.Is(err, errOverdue) {
		return &LoadTimeoutError{r.policy.Loads.Timeout}
	}
	return err
}

// call runs the loader for one key in a place of its own, or in a batch with
// others, which has one.
func (r *read) call(req loader.Request, giveBack func()) (loaded, error) {
	if batch, ok := r.lifting(); ok {
		return r.runWith(req, giveBack, func(ctx context.Context) (loader.Result, error) {
			return r.loadLifted(ctx, batch, req)
		})
	}
	if err := r.places.take(r.ctx); err != nil {
		r.countUnbegun(err)
		return loaded{}, err
	}
	defer r.places.free()
	return r.run(req, giveBack)
}

// run runs the loader for one key, in a place that the caller has taken.
func (r *read) run(req loader.Request, giveBack func()) (loaded, error) {
	return r.runWith(req, giveBack, func(ctx context.Context) (loader.Result, error) { return r.source.Load(ctx, req) })
}

func (r *read) runWith(req loader.Request, giveBack func(), load func(context.Context) (loader.Result, error)) (loaded, error) {
	if !r.begin() {
		return loaded{}, flight.ErrAbandoned
	}
	began := time.Now()
	res, late, err := within(withLoading(r.ctx, r.Cache, req.Key), []*read{r}, giveBack, load)
	var checked loaded
	if err == nil {
		checked, err = r.check(res)
		checked.late = late
	}
	if late && err != nil {
		err = errOverdue // its lease went when it became overdue
	}
	r.observeLoad(began, checked, err)
	return checked, err
}

// within runs the load of reads under loads.timeout, on this goroutine. Past it they are overdue: their
// waiters are told, their tokens given back, and what the loader brings in the end is late.
func within[T any](ctx context.Context, reads []*read, giveBack func(), load func(context.Context) (T, error)) (value T, late bool, err error) {
	c, began := reads[0].Cache, time.Now()
	ctx, cancel := context.WithTimeout(ctx, c.policy.Loads.Timeout)
	defer cancel()
	defer context.AfterFunc(c.loads, cancel)()
	overdue := func() {
		for _, r := range reads {
			r.overdue()
		}
		giveBack()
	}
	alarm, returned := setAlarm(c.policy.Loads.Timeout, overdue), false
	defer func() {
		if returned {
			return
		}
		if !alarm.stop() { // runtime.Goexit: no caller goes on
			giveBack()
		}
		for _, r := range reads {
			r.exited(began)
		}
	}()
	value, err = guarded(ctx, c.log, load)
	late, returned = alarm.stop(), true
	if err != nil && !late && errors.Is(ctx.Err(), context.DeadlineExceeded) && !isLoaderFailure(err) {
		err = fmt.Errorf("%w: %w", errOverdue, err)
		overdue()
	}
	return value, late, err
}

// exited ends a read whose loader has ended its goroutine.
func (r *read) exited(began time.Time) {
	r.observeLoad(began, loaded{}, errExited)
	if r.flight == nil {
		r.refreshFailed(errExited)
		return
	}
	r.register(r.wish).Finish(r.flight, result{err: errExited})
}

// alarm is a time.AfterFunc whose function can be waited for.
type alarm struct {
	timer *time.Timer
	rung  sync.WaitGroup
}

func setAlarm(after time.Duration, ring func()) *alarm {
	a := new(alarm)
	a.rung.Add(1)
	a.timer = time.AfterFunc(after, func() {
		defer a.rung.Done()
		ring()
	})
	return a
}

// stop reports whether it rang, once that is over. It is called once.
func (a *alarm) stop() (rang bool) {
	if rang = !a.timer.Stop(); rang {
		a.rung.Wait()
	}
	return rang
}

// guarded turns a panic of a Go loader into that loader's failure.
func guarded[T any](ctx context.Context, log *slog.Logger, load func(context.Context) (T, error)) (value T, err error) {
	defer func() {
		if p := recover(); p != nil {
			log.Error("loader panicked", "panic", p, "stack", string(debug.Stack()))
			err = loader.Failf("panic: %v", p)
		}
	}()
	return load(ctx)
}

// check holds a loader's result against the codec, the limits and the ttl
// rules; what does not pass is the loader's failure.
func (c *Cache) check(res loader.Result) (loaded, error) {
	ttl, err := c.fillTTL(res)
	if err != nil {
		return loaded{}, err
	}
	if res.Status != loader.Value && res.Status != loader.Absent {
		return loaded{}, loader.Failf("unknown status %d", res.Status)
	}
	if res.Status == loader.Absent {
		return loaded{Fill: l1.Fill{State: entry.Negative, TTL: ttl, Version: res.Version, Versions: c.policy.Type.Versioned()},
			NoStore: res.NoStore}, nil
	}
	if limit := c.policy.Limits.MaxValueBytes; int64(len(res.Value)) > limit {
		return loaded{}, loader.Limitf("limits.max-value-bytes", fmt.Sprint(limit), "the value has %d bytes", len(res.Value))
	}
	if err := codec.Check(c.policy.Codec, res.Value); err != nil {
		return loaded{}, loader.Failf("value is invalid for codec %s: %v", c.policy.Codec, err)
	}
	if err := codec.CheckContentType(c.policy.Codec, res.ContentType); err != nil {
		return loaded{}, loader.Failf("content type: %v", err)
	}
	f := c.fillOf(res.Value, res.ContentType, ttl)
	f.Version, f.Versions = res.Version, c.policy.Type.Versioned()
	return loaded{Fill: f, NoStore: res.NoStore}, nil
}

// fillTTL is the life of what was loaded: the loader's own ttl or the
// namespace's, spread by the jitter for a value, and at most max-ttl. A loader's ttl is
// an upper bound, so jitter only shortens it. policy.Off means that nothing is kept.
func (c *Cache) fillTTL(res loader.Result) (time.Duration, error) {
	ttl := res.TTL
	switch {
	case ttl < 0 || ttl > 0 && ttl < time.Millisecond:
		return 0, loader.Failf("ttl %s is under 1ms", ttl)
	case res.Status == loader.Absent:
		if ttl == 0 {
			ttl = c.policy.AbsentTTL
		}
		return min(ttl, c.policy.MaxTTL), nil
	case ttl == 0:
		return min(jitter(c.policy.TTL, c.policy.TTLJitter, 2*rand.Float64()-1), c.policy.MaxTTL), nil
	}
	return min(jitter(ttl, c.policy.TTLJitter, -rand.Float64()), c.policy.MaxTTL), nil
}

// jitter moves ttl by percent times factor, which is between -1 and 1.
func jitter(ttl time.Duration, percent int, factor float64) time.Duration {
	if percent <= 0 || ttl == Forever {
		return ttl
	}
	spread := float64(ttl) * float64(percent) / 100 * factor
	if moved := float64(ttl) + spread; moved < float64(Forever) {
		return max(time.Duration(moved), time.Millisecond)
	}
	return ttl
}
