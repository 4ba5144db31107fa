package sched

// This file refuses the loads that a loader could finish only after their leases have ended. Their results
// would not be stored, and computing them would delay every later load too.
//
// It needs no model of the CPUs. While loads are queued, the loader is working as fast as it can, so the
// time between two completions tells how long each load ahead in the queue will take.

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/loader"
)

const (
	// paceWindow is the least time over which the pace of completions is measured.
	paceWindow = time.Second
	// The part of its remaining time that a load may be expected to wait. The first is lower, so that
	// nearly all refusals come before a load has made a request.
	newLoadShare    = 0.7
	queuedLoadShare = 0.9
)

// backlog is an account's unfinished loads.
type backlog struct {
	loads    []*load // oldest first
	reviewed time.Time

	// These are zero unless loads have been queued at every review since windowStart.
	windowStart time.Time
	completions int
	intervals   [2]time.Duration // between two completions, in the last two windows
}

// load is one call of Run. It may have several tasks, one after another.
type load struct {
	account  *Account
	deadline time.Time
	refuse   context.CancelCauseFunc
	task     *Task // the latest; may be nil
}

type loadKey struct{}

// Run calls run, which loads the requests in tasks of the account. It returns loader.ErrNotStarted if the load
// would be queued for too long to finish before its LeaseEnd, or within timeout if that is later. If that
// shows only while the load is queued, Run cancels it.
func (a *Account) Run(ctx context.Context, requests []loader.Request, timeout time.Duration, run func(context.Context) error) (err error) {
	if a == nil || len(requests) == 0 || requests[0].LeaseEnd.IsZero() {
		return run(ctx)
	}
	now := time.Now()
	l := &load{account: a, deadline: now.Add(max(requests[0].LeaseEnd.Sub(now), timeout))}
	if deadline, ok := ctx.Deadline(); ok && deadline.Before(l.deadline) {
		l.deadline = deadline
	}
	limited, refuse := context.WithCancelCause(context.WithValue(ctx, loadKey{}, l))
	defer refuse(nil)
	l.refuse = refuse
	if l.enter(now) {
		err = l.run(limited, run)
		if err == nil || context.Cause(limited) != loader.ErrNotStarted || ctx.Err() != nil { //nolint:errorlint // refuse got that very error
			return err
		}
	}
	if len(requests) == 1 { // a batch repeats the call at once
		wait.Sleep(ctx, requests[0].MaxWait)
	}
	return cmp.Or(ctx.Err(), loader.ErrNotStarted)
}

// enter reports whether the load has joined the backlog.
func (l *load) enter(now time.Time) bool {
	s, b := l.account.scheduler, &l.account.backlog
	s.mu.Lock()
	defer s.mu.Unlock()
	if b.interval() > 0 {
		b.review(now)
		ahead := 0
		for _, other := range b.loads {
			if other.hasPriority() {
				ahead++
			}
		}
		if b.takesTooLong(ahead, l.deadline.Sub(now), newLoadShare) {
			return false
		}
	}
	b.loads = append(b.loads, l)
	return true
}

func (l *load) run(ctx context.Context, run func(context.Context) error) (err error) {
	defer func() {
		a, b, now := l.account, &l.account.backlog, time.Now()
		a.scheduler.mu.Lock()
		defer a.scheduler.mu.Unlock()
		b.loads = remove(b.loads, l)
		if err == nil && l.task != nil {
			a.noteCost(l.task.used)
		}
		if ctx.Err() == nil {
			b.noteCompletion(now)
			b.review(now)
		}
	}()
	return run(ctx)
}

// isQueued reports whether the load waits for its engine or for a turn, and not for I/O.
func (l *load) isQueued() bool {
	return l.task == nil || l.task.ended || l.task.job.state == waiting
}

func (l *load) hasPriority() bool { return l.task == nil || l.task.hasPriority() }

func (b *backlog) noteCompletion(now time.Time) {
	if b.windowStart.IsZero() {
		return
	}
	b.completions++
	if elapsed := now.Sub(b.windowStart); elapsed >= paceWindow && b.completions > 1 {
		b.intervals = [2]time.Duration{elapsed / time.Duration(b.completions), b.intervals[0]}
		b.windowStart, b.completions = now, 0
	}
}

// interval returns the expected time between two completions, or 0. One stall does not raise it.
func (b *backlog) interval() time.Duration {
	return min(b.intervals[0], cmp.Or(b.intervals[1], b.intervals[0]))
}

func (b *backlog) takesTooLong(ahead int, left time.Duration, share float64) bool {
	return float64(time.Duration(ahead)*b.interval()) > share*float64(left)
}

// review starts or stops measuring the pace, and refuses the queued loads that cannot finish in time.
// Loads without priority count for neither, or an endless loop could cause the refusal of ordinary ones.
func (b *backlog) review(now time.Time) {
	if now.Sub(b.reviewed) < tick {
		return
	}
	b.reviewed = now
	if !slices.ContainsFunc(b.loads, func(l *load) bool { return l.isQueued() && l.hasPriority() }) {
		*b = backlog{loads: b.loads, reviewed: now}
	} else if b.windowStart.IsZero() {
		b.windowStart = now
	}
	ahead := 0
	for _, l := range b.loads {
		switch {
		case l.isQueued() && b.takesTooLong(ahead, l.deadline.Sub(now), queuedLoadShare):
			l.refuse(loader.ErrNotStarted)
		case l.hasPriority():
			ahead++
		}
	}
}
