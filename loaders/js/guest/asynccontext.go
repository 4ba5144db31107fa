package guest

// This file carries the stores of AsyncLocalStorage from the code that starts something to the code that continues it.
//
// goja reports when a promise reaction is registered and when it runs. It does not report the job that calls
// the then method of a thenable, which is how query builders send their request. But jobs run in the order in
// which they were queued. So whenever the frame changes, a marker is queued, and an unreported job runs in the
// frame of the last marker before it. If that frame could be the wrong one, using a store throws.

import "github.com/dop251/goja"

// frame is a set of stores. Each call begins with one of its own, which has the top level's stores.
type frame struct{ stores goja.Value }

// unknownFrame stands for a frame that cannot be determined.
var unknownFrame = &frame{}

// asyncContext is a goja.AsyncContextTracker. A runtime has none until its script uses AsyncLocalStorage, and the
// methods that the runtime itself calls accept a nil receiver.
type asyncContext struct {
	calls       goja.AsyncContextTracker // nil without pooled state
	queueMarker func()

	current  *frame
	ambient  marker // the last that ran
	marked   marker // the last that was queued
	queueing bool   // the next Grab is for a marker
}

// continuation is what a promise reaction keeps of the code that registered it.
type continuation struct {
	call  any
	frame *frame
}

// marker is a job that sets the frame for the unreported jobs that follow it.
type marker struct {
	frame *frame
	// repeats is how often the marker is queued again, for the thenables that those jobs await in turn.
	repeats int
}

const maxRepeats = 2

func (r *run) newAsyncContext() *asyncContext {
	promise, resolve, _ := r.rt.NewPromise()
	resolved := r.rt.ToValue(promise).ToObject(r.rt)
	// Without a constructor, then runs no script code. As a Go function, it also runs no queued jobs.
	r.defineMember(resolved, "constructor", goja.Undefined())
	then, ok := resolved.Get("then").Export().(native)
	if err := resolve(goja.Undefined()); err != nil || !ok {
		panic(r.rt.NewTypeError("AsyncLocalStorage needs the built-in Promise.prototype.then"))
	}
	noop := r.rt.ToValue(func(goja.FunctionCall) goja.Value { return goja.Undefined() })
	call := goja.FunctionCall{This: resolved, Arguments: []goja.Value{noop}}
	a := &asyncContext{queueMarker: func() { then(call) }}
	if r.script.Pooled != nil {
		a.calls = callTracker{r}
	}
	r.rt.SetAsyncContextTracker(a)
	return a
}

// frame returns the current frame, for a later enter.
func (a *asyncContext) frame() *frame {
	if a == nil {
		return nil
	}
	return a.current
}

// enter makes f the frame of the script code that runs next.
func (a *asyncContext) enter(f *frame) {
	if a != nil {
		a.current = f
		a.mark(marker{f, maxRepeats})
	}
}

func (a *asyncContext) mark(m marker) {
	a.marked = m
	a.queueing = true
	a.queueMarker()
	a.queueing = false
}

func (a *asyncContext) Grab() any {
	if a.queueing {
		return a.marked
	}
	c := continuation{frame: a.current}
	if a.calls != nil {
		c.call = a.calls.Grab()
	}
	return c
}

func (a *asyncContext) Resumed(registered any) {
	if m, ok := registered.(marker); ok {
		a.ambient = m
		if m.repeats > 0 && a.marked.frame != m.frame {
			a.mark(marker{m.frame, m.repeats - 1})
		}
		return
	}
	c, ok := registered.(continuation)
	if !ok { // the reaction is older than a
		c = continuation{call: registered, frame: &frame{}}
	}
	if a.calls != nil {
		a.calls.Resumed(c.call)
	}
	a.current = c.frame
	if a.marked.frame != c.frame {
		a.mark(marker{c.frame, maxRepeats})
	}
}

// Exited prepares for an unreported job. What that job queues must not get another job's frame.
func (a *asyncContext) Exited() {
	if a.calls != nil {
		a.calls.Exited()
	}
	a.current = a.ambient.frame
	if a.marked.frame != unknownFrame && a.marked.frame != a.current {
		a.mark(marker{frame: unknownFrame})
	}
}

// Stores returns the stores of the current frame, or nil.
func (h webHost) Stores() goja.Value {
	switch f := h.asyncContext.frame(); f {
	case nil:
		return nil
	case unknownFrame:
		const message = "AsyncLocalStorage cannot follow this thenable; await it in an async function instead of returning it"
		h.NoteGap(message)
		panic(h.rt.NewTypeError(message))
	default:
		return f.stores
	}
}

// SetStores enters a new frame.
func (h webHost) SetStores(stores goja.Value) {
	if h.asyncContext == nil {
		h.asyncContext = h.newAsyncContext()
	}
	h.asyncContext.enter(&frame{stores})
}
