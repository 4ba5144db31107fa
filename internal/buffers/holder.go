package buffers

import (
	"context"
	"sync"
)

// Holder is a request whose answer keeps memory of a budget until it has been written. It is safe
// for concurrent use. The zero value is ready, and its owner must call End. A nil Holder has ended.
type Holder struct {
	mu       sync.Mutex
	previous *Holder  // guarded by mu; may be nil
	deferred []func() // guarded by mu
	ended    bool     // guarded by mu
}

type holderKey struct{}

// Next returns a Holder whose answer is written after that of h.
func (h *Holder) Next() *Holder { return &Holder{previous: h} }

// WithHolder returns the context for the reads of h.
func WithHolder(ctx context.Context, h *Holder) context.Context {
	return context.WithValue(ctx, holderKey{}, h)
}

// HolderOf returns the Holder of a context, or nil.
func HolderOf(ctx context.Context) *Holder {
	h, _ := ctx.Value(holderKey{}).(*Holder)
	return h
}

// EnsureHolder gives ctx a Holder until end is called, unless it has one already.
func EnsureHolder(ctx context.Context) (_ context.Context, end func()) {
	if HolderOf(ctx) != nil {
		return ctx, func() {}
	}
	h := new(Holder)
	return WithHolder(ctx, h), h.End
}

// Defer calls release when h ends, or at once if it has ended.
func (h *Holder) Defer(release func()) {
	if h == nil {
		release()
		return
	}
	h.mu.Lock()
	ended := h.ended
	if !ended {
		h.deferred = append(h.deferred, release)
	}
	h.mu.Unlock()
	if ended {
		release()
	}
}

// End calls what was deferred, the latest first.
func (h *Holder) End() {
	if h == nil {
		return
	}
	h.mu.Lock()
	deferred := h.deferred
	h.previous, h.deferred, h.ended = nil, nil, true
	h.mu.Unlock()
	for i := len(deferred) - 1; i >= 0; i-- {
		deferred[i]()
	}
}

// inTurn calls do once no earlier answer remains to be written.
func (h *Holder) inTurn(do func()) {
	h.mu.Lock()
	previous := h.previous
	h.mu.Unlock()
	previous.Defer(do)
}
