package sched

// This file refuses the loads that a loader could finish only after their leases have ended. Their results
// would not be stored, and computing them would delay every later load too.
//
// It needs no model of the CPUs. While loads are queued, the loader is working as fast as it can, so the
// time between two completions tells how long each load ahead in the queue will take. Other keys may be
// cheaper, so the first refusal is always that of a load that has been waiting itself.

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cocache/cocache/internal/lazyctx"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/loader"
)

const (
	// paceWindow is the least time over which the pace of completions is measured.
	paceWindow = 750 * time.Millisecond
	// shortageTime is how long a wait for memory can show in that pace.
	shortageTime = 5 * time.Second
	// The part of its remaining time that a load may be expected to wait. The first is lower, so that
	// nearly all refusals come before a load has made a request.
	newLoadShare    = 0.7
	queuedLoadShare = 0.9
)

// backlog is an account's unfinished loads.
type backlog struct {
	loads    []*load // oldest first
	reviewed time.Time
	shortage shortage

	// These are zero unless loads have been queued at every review since windowStart.
	windowStart time.Time
	completions int
	intervals   [2]time.Duration // between two completions, in the last two windows
	overloaded  bool             // a queued load has been refused
}

// shortage is the last call of RefuseLate.
type shortage struct {
	at  time.Time
	err error
}

// load is one call of Run, and its context, which a refusal cancels. It may have several tasks, one after another.
type load struct {
	lazyctx.Context
	account  *Account
	deadline time.Time // for as long as it is queued
	limit    time.Time // even if it is running; late enough for an endless loop to reach its timeout first
	ready    time.Time // when it entered, or last returned from I/O
	started  time.Time // when it left the line; zero unless it is paced
	paced    bool
	isBatch  bool  // a refusal only repeats it
	task     *Task // the latest; may be nil
}

type loadKey struct{}

func (l *load) Value(key any) any {
	if key == (loadKey{}) {
		return l
	}
	return l.Context.Value(key)
}

// Run calls run, which loads the requests in tasks of the account. It returns loader.ErrNotStarted if the load
// would be queued for too long to finish before its LeaseEnd, or within timeout if that is later. If that
// shows only while the load is queued, Run cancels it.
func (a *Account) Run(ctx context.Context, requests []loader.Request, timeout time.Duration, run func(context.Context) error) error {
	if a == nil || len(requests) == 0 || requests[0].LeaseEnd.IsZero() {
		return run(ctx)
	}
	now, maxWait := time.Now(), requests[0].MaxWait
	left := requests[0].LeaseEnd.Sub(now)
	l := &load{account: a, deadline: now.Add(max(left, timeout)), limit: now.Add(max(left, 2*timeout)), isBatch: maxWait > 0}
	if deadline, ok := ctx.Deadline(); ok && deadline.Before(l.deadline) {
		l.deadline = deadline
	}
	l.Begin(ctx)
	defer l.Cancel(nil)
	if l.enter(now, a.loadOf(ctx) != nil) {
		err := l.run(l, maxWait, run)
		cause := context.Cause(l)
		if errors.Is(cause, loader.ErrHostResources) { // the loader may have handled a request that this has canceled
			return cause
		}
		if err == nil || !errors.Is(cause, loader.ErrNotStarted) {
			return err
		}
	}
	wait.Sleep(ctx, time.Until(now.Add(maxWait))) // or a batch would repeat the call at once
	return cmp.Or(ctx.Err(), l.refusal())
}

// refusal names the shortage instead of the lease, if that has slowed the loader while its pace was measured.
func (l *load) refusal() error {
	l.account.scheduler.mu.Lock()
	defer l.account.scheduler.mu.Unlock()
	if s := l.account.backlog.shortage; !l.isBatch && time.Since(s.at) < shortageTime {
		return s.err
	}
	return loader.ErrNotStarted
}

// loadOf returns the account's load that ctx belongs to, or nil.
func (a *Account) loadOf(ctx context.Context) *load {
	if l, _ := ctx.Value(loadKey{}).(*load); l != nil && l.account == a {
		return l
	}
	return nil
}

// RefuseLate ends those loads of an account whose time to be queued ends within margin. They fail with err, which
// must wrap loader.ErrHostResources. The account may be nil.
func RefuseLate(a *Account, margin time.Duration, err error) {
	if a == nil {
		return
	}
	a.scheduler.mu.Lock()
	defer a.scheduler.mu.Unlock()
	a.backlog.shortage = shortage{time.Now(), err}
	for _, l := range a.backlog.loads {
		if time.Until(l.deadline) <= margin {
			l.Cancel(err)
		}
	}
}

// enter reports whether the load has joined the backlog. One that an older load waits for starts at once.
func (l *load) enter(now time.Time, isAwaited bool) bool {
	s, b := l.account.scheduler, &l.account.backlog
	s.mu.Lock()
	defer s.mu.Unlock()
	if !b.windowStart.IsZero() {
		b.review(now) // or a pause in the loads could count as the time between two completions
	}
	if b.overloaded && !isAwaited {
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
	l.ready, l.paced = now, l.account.isPaced() && !isAwaited
	b.loads = append(b.loads, l)
	return true
}

func (l *load) run(ctx context.Context, maxWait time.Duration, run func(context.Context) error) (err error) {
	defer func() { l.leave(err == nil, ctx.Err() == nil && !errors.Is(err, loader.ErrNotStarted)) }()
	if l.paced && !l.awaitStart(ctx, maxWait) {
		return cmp.Or(ctx.Err(), loader.ErrNotStarted)
	}
	return run(ctx)
}

// leave ends a load. It has completed unless it was canceled or declined.
func (l *load) leave(succeeded, completed bool) {
	a, b, now := l.account, &l.account.backlog, time.Now()
	a.scheduler.mu.Lock()
	defer a.scheduler.mu.Unlock()
	b.loads = remove(b.loads, l)
	if succeeded && l.task != nil {
		a.costs.add(l.task.used)
	}
	if completed {
		a.line.noteEnd(now, l.task)
		b.noteCompletion(now)
		b.review(now)
	}
}

// isQueued reports whether the load waits for its start, its engine or a turn, and not for I/O.
func (l *load) isQueued() bool {
	return l.task == nil || l.task.ended || l.task.job.state == waiting || l.task.turn != nil
}

// noteReady accepts a nil load.
func (l *load) noteReady() {
	if l != nil {
		l.ready = time.Now()
	}
}

// isRefusable reports false for a batch's load that has started, which could otherwise be repeated without end.
func (l *load) isRefusable() bool { return !l.isBatch || l.task == nil }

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
func (b *backlog) interval() time.Duration { return slices.Min(b.intervals[:]) }

func (b *backlog) takesTooLong(ahead int, left time.Duration, share float64) bool {
	return float64(time.Duration(ahead)*b.interval()) > share*float64(left)
}

// review starts or stops measuring the pace, and refuses the queued loads that cannot finish in time.
// Loads without priority count for neither, or an endless loop could cause the refusal of ordinary ones.
func (b *backlog) review(now time.Time) {
	if now.Sub(b.reviewed) < tick && len(b.loads) > 0 {
		return
	}
	b.reviewed = now
	if !slices.ContainsFunc(b.loads, func(l *load) bool { return l.isQueued() && l.hasPriority() }) {
		*b = backlog{loads: b.loads, reviewed: now, shortage: b.shortage}
	} else if b.windowStart.IsZero() {
		b.windowStart = now
	}
	needingCPU, waitingForIO := 0, 0
	for _, l := range b.loads {
		ahead := needingCPU
		if l.task == nil { // its own I/O is still to come, and theirs stands for that time
			ahead += waitingForIO
		}
		hasWaited := l.isQueued() && (b.overloaded || now.Sub(l.ready) >= paceWindow)
		switch {
		case hasWaited && l.isRefusable() && b.takesTooLong(ahead, l.deadline.Sub(now), queuedLoadShare):
			l.Cancel(loader.ErrNotStarted)
			b.overloaded = true
		case !l.hasPriority():
		case l.isQueued() || !l.task.since.IsZero():
			needingCPU++
		default:
			waitingForIO++
		}
	}
}
