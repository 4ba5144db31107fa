package lazyctx

import (
	"slices"
	"time"
)

// sharedTimer serves all deadlines below one root.
type sharedTimer struct {
	timer   *time.Timer
	firesAt time.Time // zero while it is stopped
	timed   []*Context
	inline  [2]*Context // holds timed for a load and its engine
}

// SetDeadline sets or moves the deadline, at which c ends with context.DeadlineExceeded. The caller must call Close.
//
// If onDue is not nil, it runs on a new goroutine instead, even if c has been canceled. It may call Expire or SetDeadline.
func (c *Context) SetDeadline(deadline time.Time, onDue func()) {
	root := c.root
	root.mu.Lock()
	defer root.mu.Unlock()
	c.deadline, c.onDue = deadline, onDue
	if root.timed == nil {
		root.timed = root.inline[:0]
	}
	if !slices.Contains(root.timed, c) {
		root.timed = append(root.timed, c)
	}
	root.fireByLocked(deadline)
}

func (c *Context) fireByLocked(at time.Time) {
	switch {
	case c.timer == nil:
		c.timer = time.AfterFunc(time.Until(at), c.fire)
	case c.firesAt.IsZero() || at.Before(c.firesAt):
		c.timer.Reset(time.Until(at))
	default:
		return
	}
	c.firesAt = at
}

func (c *Context) fire() {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	c.firesAt = time.Time{}
	c.timed = slices.DeleteFunc(c.timed, func(timed *Context) bool {
		switch {
		case timed.deadline.After(now):
			c.fireByLocked(timed.deadline)
			return false
		case timed.onDue != nil:
			go timed.onDue()
		default:
			timed.endLocked(expired)
		}
		return true
	})
}

// Expire ends c with context.DeadlineExceeded.
func (c *Context) Expire() {
	c.root.mu.Lock()
	defer c.root.mu.Unlock()
	c.endLocked(expired)
}

// Close cancels c and stops its deadline. Like time.Timer.Stop, it reports whether that was still to come.
func (c *Context) Close() (stopped bool) {
	root := c.root
	root.mu.Lock()
	defer root.mu.Unlock()
	c.endLocked(canceled)
	i := slices.Index(root.timed, c)
	if i < 0 {
		return false
	}
	root.timed = slices.Delete(root.timed, i, i+1)
	if len(root.timed) == 0 {
		root.timer.Stop()
		root.firesAt = time.Time{}
	}
	return true
}

// Deadline implements context.Context.
func (c *Context) Deadline() (time.Time, bool) {
	c.root.mu.Lock()
	own := c.deadline
	c.root.mu.Unlock()
	if c.isDetached {
		return own, !own.IsZero()
	}
	if outer, ok := c.parent.Deadline(); own.IsZero() || ok && outer.Before(own) {
		return outer, ok
	}
	return own, true
}
