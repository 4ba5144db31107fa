package hostcall

import (
	"context"
	"math"
	"runtime"
	"time"

	"github.com/cocache/cocache/loaders/sched"
)

// sharedAccount schedules the long calls of loaders that have no account, such as those that a Go
// program opens itself. They would otherwise occupy every thread, and delay all network reads.
var sharedAccount = sched.New(runtime.GOMAXPROCS(0)).Account(sched.AccountOptions{MaxWait: math.MaxInt64})

// waitsPerPoll is how many of a guest's short waits may end before Go has to poll the network.
const waitsPerPoll = 32

// turn tracks how long a call has computed since it last yielded.
type turn struct {
	task      *sched.Task // without an account, nil during the first turn
	began     time.Time   // moved forward by the time that the call was blocked
	blockedAt time.Time   // zero unless the call is blocked
	waits     int         // for requests and timers, that were shorter than a turn
	stopwatch sched.Stopwatch
	// inBackground reports that the call has lost its priority. It then no longer keeps others from starting.
	inBackground bool
}

// SetTask makes the call take its turns as task, and end that. It must be called before the guest runs.
func (c *Call) SetTask(task *sched.Task) {
	c.turn.task = task
	c.turn.startMeasuring()
}

func (t *turn) startMeasuring() {
	if t.task != nil {
		t.stopwatch.Start()
	}
}

func (t *turn) charge() { t.task.Charge(t.stopwatch.Stop()) }

// block frees the CPU for other calls until unblock. Both may be called repeatedly.
func (t *turn) block() {
	if t.blockedAt.IsZero() {
		t.charge()
		t.task.Block()
		t.blockedAt = time.Now()
	}
}

func (t *turn) unblock() {
	if !t.blockedAt.IsZero() {
		t.began, t.blockedAt = t.began.Add(time.Since(t.blockedAt)), time.Time{}
		t.task.Unblock()
		t.startMeasuring()
	}
}

// countWait keeps a guest whose waits end at once, such as those for denied requests, from delaying network reads.
// Such guests give up their turn at each wait, but leave no processor idle, so Go would poll only every 10 ms.
func (t *turn) countWait() {
	if time.Since(t.blockedAt) >= sched.TurnLength {
		return
	}
	t.waits++
	if t.waits%waitsPerPoll == 0 {
		sched.AwaitPoll()
	}
}

func (t *turn) end() {
	t.charge()
	t.task.End()
}

// startWaiting reports that the guest waits for I/O or a timer, which a timeout then names.
func (c *Call) startWaiting(what string) {
	c.sendInBackground()
	c.waitingFor = what
	c.reportBlocked(true)
	c.turn.block()
}

func (c *Call) stopWaiting() {
	if c.Err() == nil {
		c.waitingFor = ""
	}
	c.reportBlocked(false)
	c.turn.unblock()
}

func (c *Call) reportBlocked(blocked bool) {
	if !c.turn.inBackground {
		c.resources.SetBlocked(blocked)
	}
}

// AwaitShared calls wait, which waits for something that the loader's other calls are using, such as memory.
// That does not count as the call's time. Only the guest's goroutine may call it.
func (c *Call) AwaitShared(wait func(context.Context) error) error {
	c.sendInBackground()
	c.turn.block()
	defer c.extend(time.Now())
	return wait(c.parent)
}

// extend moves the deadline by the time since a wait began.
func (c *Call) extend(since time.Time) {
	c.setDeadline(c.deadline.Add(time.Since(since)))
	if c.limited != nil {
		c.limited.Close()
		c.limited = nil
	}
}

// giveWay ends a turn that was long enough, and waits for the next one. That does not count as the call's time.
func (c *Call) giveWay() {
	t := &c.turn
	if t.unblock(); time.Since(t.began) < sched.TurnLength {
		return
	}
	c.sendInBackground()
	t.charge()
	if !t.inBackground && !t.task.HasPriority() {
		c.reportBlocked(true)
		t.inBackground = true
	}
	ended := time.Now()
	err := t.yield(c.parent)
	runtime.Gosched()
	c.extend(ended)
	t.began = time.Now()
	t.startMeasuring()
	if err != nil {
		panic(errOver)
	}
}

func (t *turn) yield(ctx context.Context) (err error) {
	if t.task == nil {
		if t.task, err = sharedAccount.Start(ctx, nil); err != nil {
			return err
		}
	}
	return t.task.Yield(ctx)
}
