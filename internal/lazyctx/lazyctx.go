// Package lazyctx provides a context that is a field of its owner, and allocates nothing until somebody waits on Done.
//
// Up to seven layers may each end their part of a load. With package context, each of them costs a context, a channel
// and a map, and often a timer. Nested Contexts share one lock and one timer instead.
//
// They mix with other contexts in any order. Only the savings depend on a chain of Contexts and [WithValue].
package lazyctx

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// Context is a context.Context from Begin on. It must not be copied or begun again.
type Context struct {
	parent context.Context
	root   *Context             // the outermost Context of the chain, which may be this one
	view   atomic.Pointer[view] // nil until Done is called or the context ends

	// Guarded by root.mu.
	reason            *view // nil until it ends
	outer             *Context
	first, prev, next *Context // its first inner Context, and its siblings
	afterParent       func()   // see Follow
	deadline          time.Time
	onDue             func()

	// Only a root uses these.
	mu          sync.Mutex
	followsStd  bool        // parent can end, but is no Context
	isDetached  bool        // only the values of parent count
	unfollow    func() bool // guarded by mu
	sharedTimer             // guarded by mu
}

// chained is a context that ends exactly when its Context does. That may be nil.
type chained interface{ lazyContext() *Context }

func (c *Context) lazyContext() *Context { return c }

func contextOf(ctx context.Context) *Context {
	if c, ok := ctx.(chained); ok {
		return c.lazyContext()
	}
	return nil
}

// Begin makes c a child of parent. The caller must end it with Cancel or Close.
func (c *Context) Begin(parent context.Context) { c.Follow(parent, nil) }

// BeginDetached is Begin with context.WithoutCancel(parent), which would allocate at each call of Value.
func (c *Context) BeginDetached(parent context.Context) {
	c.parent, c.root = parent, c
	c.isDetached = true
}

// Follow is Begin, and also runs f on a new goroutine if the end of parent ends c.
func (c *Context) Follow(parent context.Context, f func()) {
	c.parent, c.afterParent = parent, f
	outer := contextOf(parent)
	if outer == nil {
		c.root, c.followsStd = c, parent.Done() != nil
		if c.followsStd {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.unfollow = context.AfterFunc(parent, c.endWithParent)
		}
		return
	}
	c.root = outer.root
	c.root.mu.Lock()
	defer c.root.mu.Unlock()
	if outer.reason != nil {
		c.followLocked(outer.reason)
		return
	}
	c.outer, c.next = outer, outer.first
	if c.next != nil {
		c.next.prev = c
	}
	outer.first = c
}

func (c *Context) endWithParent() {
	reason := endedView(c.parent.Err(), context.Cause(c.parent))
	c.mu.Lock()
	defer c.mu.Unlock()
	c.followLocked(reason)
}

// Cancel ends c like a context.CancelCauseFunc. It reports false if c had ended before.
func (c *Context) Cancel(cause error) bool {
	c.root.mu.Lock()
	defer c.root.mu.Unlock()
	if c.reason != nil || cause == nil {
		return c.endLocked(canceled)
	}
	return c.endLocked(endedView(context.Canceled, cause))
}

func (c *Context) followLocked(reason *view) {
	if c.endLocked(reason) && c.afterParent != nil {
		go c.afterParent()
	}
}

func (c *Context) endLocked(reason *view) bool {
	if c.reason != nil {
		return false
	}
	c.reason = reason
	if !c.view.CompareAndSwap(nil, reason) {
		c.view.Load().source.end(reason)
	}
	for c.first != nil {
		c.first.followLocked(reason) // which unlinks it
	}
	switch {
	case c.unfollow != nil:
		c.unfollow()
	case c.prev != nil:
		c.prev.next = c.next
	case c.outer != nil:
		c.outer.first = c.next
	}
	if c.next != nil {
		c.next.prev = c.prev
	}
	c.prev, c.next = nil, nil
	return true
}

// Err implements context.Context.
func (c *Context) Err() error {
	if root := c.root; root.followsStd && root.parent.Err() != nil && root.ownErr() == nil {
		root.endWithParent() // its goroutine may not have run yet
	}
	return c.ownErr()
}

func (c *Context) ownErr() error {
	if v := c.view.Load(); v != nil {
		return v.Err()
	}
	return nil
}

// Done implements context.Context.
func (c *Context) Done() <-chan struct{} {
	if c.Err() == nil && c.view.Load() == nil {
		c.view.CompareAndSwap(nil, liveView())
	}
	return c.view.Load().Done()
}

// Value implements context.Context. Through the view, package context finds the cause, and links its own contexts to c
// without a goroutine.
func (c *Context) Value(key any) any {
	if v := c.view.Load(); v != nil {
		if value := v.Value(key); value != nil {
			return value
		}
	}
	if c.isDetached && isCauseKey(key) {
		return nil
	}
	return c.parent.Value(key)
}

// isCauseKey reports whether key is the private one with which package context looks for a cause. A view has no other.
func isCauseKey(key any) bool { return canceled.Value(key) != nil }

// String keeps package fmt from reading the fields of c and its owner, which other goroutines change. Mocks and logs
// print their arguments.
func (*Context) String() string { return "lazyctx.Context" }

// WithValue is context.WithValue, but keeps a chain of Contexts whole.
func WithValue(parent context.Context, key, value any) context.Context {
	return &valueContext{parent, key, value}
}

type valueContext struct {
	context.Context
	key, value any
}

func (v *valueContext) lazyContext() *Context { return contextOf(v.Context) }

func (*valueContext) String() string { return "lazyctx.WithValue" }

func (v *valueContext) Value(key any) any {
	if key == v.key {
		return v.value
	}
	return v.Context.Value(key)
}
