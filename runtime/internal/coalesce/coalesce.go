// Package coalesce combines the requests of concurrent callers into batches. A request waits
// for others only under a Pacer, and it never joins a batch that has been sent.
package coalesce

import (
	"runtime"
	"sync"
	"sync/atomic"
)

// MaxRequests is the largest batch. It is small enough that the callers of one batch have work to
// do while the server handles the next.
const MaxRequests = 32

// Group forms batches. The zero value is ready for concurrent use.
type Group[T, R any] struct {
	active atomic.Int32 // requests without a result yet
	mu     sync.Mutex
	open   *Batch[T, R] // guarded by mu; the batch that still accepts requests, or nil
}

// Batch holds requests and, once Done is closed, a result and an error for each.
type Batch[T, R any] struct {
	Requests []T
	Results  []R
	Errs     []error
	Done     chan struct{}
	Shared   bool // other callers can join until it is sent
}

// NewBatch returns a batch that nobody else can join.
func NewBatch[T, R any](requests []T) *Batch[T, R] {
	return &Batch[T, R]{Requests: requests, Done: make(chan struct{})}
}

// Join adds a request to a batch. The caller that gets index 0 must call Send. The request stays
// alone if share is false or no other is in progress.
func (g *Group[T, R]) Join(request T, share bool) (b *Batch[T, R], index int) {
	active := g.active.Add(1)
	if active == 1 || !share {
		return NewBatch[T, R]([]T{request}), 0
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.open == nil || len(g.open.Requests) == MaxRequests {
		g.open = NewBatch[T, R](make([]T, 0, min(active, MaxRequests)))
		g.open.Shared = true
	}
	g.open.Requests = append(g.open.Requests, request)
	return g.open, len(g.open.Requests) - 1
}

// Send passes the requests of b to send, and wakes their callers.
func (g *Group[T, R]) Send(b *Batch[T, R], send func([]T) ([]R, []error)) {
	if b.Shared {
		runtime.Gosched() // Let runnable callers join.
		g.seal(b)
	}
	b.Results, b.Errs = send(b.Requests)
	g.active.Add(-int32(len(b.Requests)))
	close(b.Done)
}

// seal stops b from accepting requests. It must be called before b is sent (I17).
func (g *Group[T, R]) seal(b *Batch[T, R]) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.open == b {
		g.open = nil
	}
}
