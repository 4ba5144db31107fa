package sched

import (
	"cmp"
	"context"
	"runtime"
	"time"

	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/loader"
)

// Task is one call of a loader. It is safe for concurrent use, but Yield must not overlap with
// other calls.
type Task struct {
	job     job             // idle once the task is in a process
	process *Process        // nil unless RunIn was called
	ctx     context.Context // of RunIn
	load    *load           // nil outside of Run
	serial  uint64
	used    time.Duration // CPU time; an estimate in a process
	paused  time.Duration // see TakePausedTime

	blocks    int
	computing bool
	ended     bool
	short     bool          // it is counted in its tenant's shortTasks
	since     time.Time     // when it became runnable; zero while it is not
	baseline  time.Duration // what its process had been charged then
	estimated time.Duration // charged to the tenant in advance of Charge

	turn    chan struct{} // nil unless it is queued after UnblockInTurn
	delayed bool          // it is queued, or blocked behind a queued task
	counted time.Time     // up to when paused includes that delay
}

// Start waits until the tenant may run a call for the requests, and returns it as a runnable task
// that the caller must end. The wait ends with the account's ErrBusy, with ctx's error, or with
// loader.ErrNotStarted after the MaxWait of a single request.
func (a *Account) Start(ctx context.Context, requests []loader.Request) (*Task, error) {
	if a == nil {
		return nil, nil
	}
	t := &Task{load: a.loadOf(ctx)}
	t.job = job{account: a, task: t}
	cost, err := t.admit(ctx, requests)
	if err != nil {
		return nil, err
	}
	// Calls in this process could otherwise run back to back, while other tenants' requests wait in
	// Go's run queue, where this scheduler cannot see them.
	if cost >= costlyCall {
		a.opts.Turns.Await(min(cost, TurnLength))
		runtime.Gosched()
	}
	return t, nil
}

// admit waits until the task runs, and returns the typical cost of its tenant's tasks.
func (t *Task) admit(ctx context.Context, requests []loader.Request) (time.Duration, error) {
	a, s := t.job.account, t.job.account.scheduler
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lastStarter != nil && s.lastStarter != a.tenant {
		s.contended = time.Now()
	}
	s.lastStarter = a.tenant
	t.serial = s.nextSerial()
	if t.load != nil {
		t.load.task = t
	}
	if granted := t.request(short); granted != nil {
		maxWait, errBusy := a.opts.MaxWait+max(time.Until(a.tenant.excusedUntil), 0), a.opts.ErrBusy
		if len(requests) == 1 && requests[0].MaxWait > 0 {
			maxWait, errBusy = min(maxWait, requests[0].MaxWait), loader.ErrNotStarted
		}
		limited, cancel := context.WithTimeout(ctx, maxWait)
		defer cancel()
		if !t.await(limited, granted) {
			return 0, cmp.Or(ctx.Err(), errBusy)
		}
	}
	return a.tenant.typicalCost, nil
}

// request queues the task. It returns nil if the task may run at once.
func (t *Task) request(kind jobKind) (granted <-chan struct{}) {
	s := t.job.account.scheduler
	s.move(&t.job, waiting, kind)
	if s.dispatch(); t.job.state == running {
		return nil
	}
	t.job.granted = make(chan struct{})
	return t.job.granted
}

// await unlocks the scheduler until the task runs. If ctx ends first, it ends the task.
func (t *Task) await(ctx context.Context, granted <-chan struct{}) (runs bool) {
	s := t.job.account.scheduler
	s.mu.Unlock()
	select {
	case <-granted:
	case <-ctx.Done():
	}
	s.mu.Lock()
	if t.job.state == running {
		return true
	}
	t.ended = true
	t.setRunnable(false)
	s.move(&t.job, idle, short)
	return false
}

// Yield ends the turn of a long computation in this process, and waits for the next one. If ctx
// ends first, it ends the task and returns ctx's error.
func (t *Task) Yield(ctx context.Context) error {
	if t == nil {
		return nil
	}
	s := t.job.account.scheduler
	t.job.account.opts.Turns.Await(TurnLength)
	s.mu.Lock()
	defer s.mu.Unlock()
	if t.since.IsZero() {
		return ctx.Err()
	}
	t.setShort(false)
	t.refuseIfLate()
	if granted := t.request(longInService); granted != nil {
		t.await(ctx, granted)
	}
	return ctx.Err()
}

// TakePausedTime returns for how long, since the last call, the task was delayed by older ones, or its process
// was paused because of other tenants or the cap.
func (t *Task) TakePausedTime() (paused time.Duration) {
	if t == nil {
		return 0
	}
	s := t.job.account.scheduler
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	if t.process != nil {
		t.process.countPause(now)
	}
	t.countDelay(now)
	paused, t.paused = t.paused, 0
	if paused > 0 {
		t.refuseIfLate()
	}
	return paused
}

// refuseIfLate is for a task whose time has been extended. No review of the backlog comes while no load completes.
func (t *Task) refuseIfLate() {
	if t.load != nil && t.load.isRefusable() && time.Now().After(t.load.limit) {
		t.load.Cancel(loader.ErrNotStarted)
	}
}

// Block reports that the task waits for I/O or a timer, until the matching Unblock. Calls nest.
func (t *Task) Block() { t.update(func() { t.blocks++ }) }

// Unblock ends one Block. It does not wait.
func (t *Task) Unblock() {
	t.update(func() {
		t.blocks--
		t.load.noteReady()
	})
}

// SetComputing makes the task runnable even if it is blocked. A script can compute while its
// request is pending.
func (t *Task) SetComputing(computing bool) { t.update(func() { t.computing = computing }) }

// RunIn reports that the task runs in p, which is then charged and paused in its place. The
// process is not paused between the end of ctx and End, so that it can stop the call.
func (t *Task) RunIn(ctx context.Context, p *Process) {
	if p == nil {
		return
	}
	t.update(func() {
		t.setRunnable(false)
		t.process, t.ctx = p, ctx
		p.tasks[t] = struct{}{}
	})
}

// End ends the task. It may be called more than once.
func (t *Task) End() {
	t.update(func() {
		if t.ended {
			return
		}
		t.ended = true
		if p := t.process; p != nil {
			delete(p.tasks, t)
			p.measure()
		}
		t.job.account.tenant.taskEnded()
	})
}

// Charge adds the measured CPU time of a task that is not in a Process.
func (t *Task) Charge(cpu time.Duration) {
	if t == nil {
		return
	}
	a := t.job.account
	a.scheduler.mu.Lock()
	defer a.scheduler.mu.Unlock()
	a.charge(cpu)
	t.used += cpu
	if t.estimated > 0 {
		a.tenant.charge(-t.estimated)
		t.estimated = 0
	}
}

// estimate charges a long computation that neither yields nor can be measured before its end.
// Its tenant would otherwise seem to have the least usage. Only measured time is reported.
func (t *Task) estimate(now time.Time) {
	if s := t.job.account.scheduler; t.job.kind == short && t.checkLong(now) {
		cpu := tick * time.Duration(s.cpus) / time.Duration(max(s.runningJobs(), s.cpus))
		t.estimated += cpu
		t.job.account.tenant.charge(cpu)
	}
}

// checkLong reports whether the task has been runnable for long enough to be a long computation.
func (t *Task) checkLong(now time.Time) bool {
	long := !t.since.IsZero() && now.Sub(t.since) >= longAfter
	if long {
		t.setShort(false)
	}
	return long
}

func (t *Task) setShort(short bool) {
	switch tenant := t.job.account.tenant; {
	case short && !t.short:
		tenant.shortTasks++
	case t.short && !short:
		tenant.shortTasks--
	}
	t.short = short
}

// update applies a change under the scheduler's lock, together with its consequences.
func (t *Task) update(change func()) {
	if t == nil {
		return
	}
	s := t.job.account.scheduler
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	t.followState()
	t.job.account.grantTurns()
	s.dispatch()
}

func (t *Task) followState() { t.setRunnable(!t.ended && (t.blocks == 0 || t.computing)) }

func (t *Task) setRunnable(runnable bool) {
	if runnable != t.since.IsZero() {
		return
	}
	s, change := t.job.account.scheduler, -1
	if t.since = (time.Time{}); runnable {
		t.since, change = time.Now(), 1
	} else {
		wait.Notify(t.job.account.line.vacated)
	}
	t.setShort(runnable)
	switch {
	case t.process != nil:
		t.baseline = t.process.charged
		t.process.addRunnable(change)
	case runnable:
		s.tasks[t] = struct{}{}
		s.move(&t.job, running, short)
	default:
		delete(s.tasks, t)
		s.move(&t.job, idle, short)
	}
}
