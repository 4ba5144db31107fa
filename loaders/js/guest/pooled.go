package guest

import (
	"errors"
	"sync"
)

// ErrDisplaced reports that a call could not finish because of another call that shared
// its runtime or its process. The caller may run it again.
var ErrDisplaced = errors.New("the call was interrupted by another call of the same script")

// PooledState keeps a script's module state between calls. The calls share one runtime and
// interleave where they await, like requests in a Node.js server. The runtime is replaced
// after a call was interrupted, because that call may have left the state half updated.
//
// The zero value is ready for use with one Script.
type PooledState struct {
	mu         sync.Mutex
	current    *run   // guarded by mu
	generation uint64 // guarded by mu; that of current
}

// runtime returns the runtime for the next call.
func (s *Script) runtime(generation uint64) *run {
	p := s.Pooled
	if p == nil {
		return newRun(s)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.current == nil || p.current.retired.Load() || p.generation != generation {
		p.generation = generation
		p.current = newRun(s)
		p.current.rt.SetAsyncContextTracker(callTracker{p.current})
	}
	return p.current
}

// callTracker runs each promise reaction on behalf of the call that registered it. A call
// that awaits another call's promise therefore keeps its own deadline, budgets and log.
type callTracker struct{ r *run }

func (t callTracker) Grab() any { return t.r.callState }

// Resumed leaves the reaction of a finished call to the call that triggered it.
func (t callTracker) Resumed(registered any) {
	if c, ok := registered.(*callState); ok && c.ctx.Err() == nil {
		t.r.switchTo(c)
	}
}

func (t callTracker) Exited() { t.r.switchTo(t.r.holder) }

// switchTo changes the current call during the lock holder's turn.
func (r *run) switchTo(c *callState) {
	if c == r.callState {
		return
	}
	if r.callState == r.holder {
		r.report(Blocked)
	} else {
		r.report(Waiting)
	}
	r.callState = c
	c.report(Computing)
}
