package lazyctx

import (
	"context"
	"sync/atomic"
	"time"
)

// view is a context of package context that has the state of a Context, and no values.
type view struct {
	context.Context
	source *source // nil if the view was made after the end
}

var (
	canceled = endedView(context.Canceled, nil)
	expired  = endedView(context.DeadlineExceeded, nil)
)

func endedView(err, cause error) *view {
	if err == context.DeadlineExceeded {
		ctx, cancel := context.WithDeadlineCause(context.Background(), time.Time{}, cause)
		defer cancel()
		return &view{Context: ctx}
	}
	ctx, cancel := context.WithCancelCause(context.Background())
	cancel(cause)
	return &view{Context: ctx}
}

func liveView() *view {
	s := &source{done: make(chan struct{})}
	s.view.source = s
	s.view.Context, s.cancel = context.WithCancel(s)
	return &s.view
}

// source is the parent of a live view. A CancelFunc alone could not give derived contexts the error DeadlineExceeded.
type source struct {
	view   view
	done   chan struct{}
	reason atomic.Pointer[view]
	notify func()
	cancel context.CancelFunc
}

func (s *source) end(reason *view) {
	s.reason.Store(reason)
	close(s.done)
	s.notify()
	s.cancel()
}

// AfterFunc is how package context follows a parent of another type. It calls it once, for the view.
func (s *source) AfterFunc(f func()) (stop func() bool) {
	s.notify = f
	return func() bool { return false }
}

func (*source) Deadline() (time.Time, bool) { return time.Time{}, false }
func (s *source) Done() <-chan struct{}     { return s.done }
func (s *source) Err() error                { return s.state().Err() }
func (s *source) Value(key any) any         { return s.state().Value(key) }

func (s *source) state() context.Context {
	if reason := s.reason.Load(); reason != nil {
		return reason
	}
	return context.Background()
}
