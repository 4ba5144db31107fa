package guest

import (
	"sync"
	"time"
)

// busyAfter is how long a call must compute or be blocked before its Observer is notified.
// The threshold is higher with pooled state, where a second instance repeats the initialization.
func (s *Script) busyAfter(c Call) time.Duration {
	limit := 50 * time.Millisecond
	if s.Pooled != nil {
		limit = 500 * time.Millisecond
	}
	return min(limit, max(time.Until(c.Deadline)/4, 10*time.Millisecond))
}

// Activity is what a call is doing.
type Activity uint8

const (
	// Waiting means that the call awaits I/O or a timer, or did so a moment ago.
	Waiting Activity = iota
	// Computing means that the call executes script code.
	Computing
	// Blocked means that the call could continue, but another call occupies the pooled runtime.
	Blocked
	// Asleep means that the call waits only for a timer or for another call, which its host cannot
	// see otherwise. Asleep and Awake are reported at once, and apart from the other activities.
	Asleep
	// Awake follows Asleep.
	Awake
)

// Observer is optionally implemented by a Host. Observe is called when the activity of the
// host's call changes, which for most calls is never.
type Observer interface{ Observe(Activity) }

// activityFilter hides short bursts of work from an Observer.
type activityFilter struct {
	threshold time.Duration

	mu                sync.Mutex
	current, reported Activity
	timer             *time.Timer
}

func (c *callState) report(a Activity) {
	o, ok := c.host.(Observer)
	if !ok {
		return
	}
	f := &c.activity
	f.mu.Lock()
	defer f.mu.Unlock()
	previous := f.current
	f.current = a
	switch {
	case f.reported != Waiting:
		c.publish(o)
	case a == Waiting && f.timer != nil:
		f.timer.Stop()
	case a != Waiting && previous == Waiting:
		f.timer = time.AfterFunc(f.threshold, func() {
			f.mu.Lock()
			defer f.mu.Unlock()
			c.publish(o)
		})
	}
}

func (c *callState) reportSleep(a Activity) {
	if o, ok := c.host.(Observer); ok {
		o.Observe(a)
	}
}

// publish notifies o of a change. The caller holds the filter's mutex.
func (c *callState) publish(o Observer) {
	if f := &c.activity; f.reported != f.current && c.ctx.Err() == nil {
		f.reported = f.current
		o.Observe(f.current)
	}
}
