package guest

// This file runs the callbacks of process.nextTick in the order of Node.js. Those that a timer or a tick queues run
// before the promise jobs. All others run once no promise job is left, which is how DataLoader collects a batch.

import "github.com/dop251/goja"

// tick is a callback of process.nextTick. Like a promise reaction, it keeps the call and the stores that queued it.
type tick struct {
	callback func()
	call     *callState
	frame    *frame
}

// QueueTick implements process.nextTick. callback throws by panicking, and must not run promise jobs.
func (h webHost) QueueTick(callback func()) {
	h.ticks = append(h.ticks, tick{callback, h.callState, h.asyncContext.frame()})
}

// drainTicks follows an entry into the engine that ended with err. It alternates between ticks and promise jobs
// until neither is left. They also run after an exception, because other calls may be waiting for them.
func (r *run) drainTicks(err error) error {
	switch err.(type) {
	case *goja.InterruptedError, *goja.StackOverflowError:
		return err
	}
	for len(r.ticks) > 0 {
		if err := r.try(r.runTicks); err != nil {
			return err
		}
	}
	return err
}

// runTicks empties the queue without running promise jobs. It must be called through try.
func (r *run) runTicks() error {
	calls := callTracker{r}
	for len(r.ticks) > 0 {
		t := r.ticks[0]
		r.ticks[0] = tick{}
		r.ticks = r.ticks[1:]
		calls.Resumed(t.call)
		r.runCallback(t.frame, t.callback)
		calls.Exited()
	}
	return nil
}

// runCallback fails the current call if the callback throws.
func (r *run) runCallback(f *frame, callback func()) {
	r.asyncContext.enter(f)
	if thrown := r.rt.Try(callback); thrown != nil {
		webHost{r}.Uncaught(thrown.Value())
	}
}
