package coalesce

import (
	"sync/atomic"
	"time"
)

const (
	// slowTrip is the duration from which a round trip is long enough to collect the next batch.
	slowTrip = 200 * time.Microsecond
	// maxWait bounds the wait for the previous batch, whose reply may never come.
	maxWait = 5 * time.Millisecond
)

// Pacer sends the batches of a Group. While round trips are slow, a batch stays open until the previous
// one has its results. That delays it by at most one round trip, and a larger batch costs the
// server less for each request. The zero value is ready for concurrent use.
type Pacer[T, R any] struct {
	Group[T, R]
	// Eager turns the wait off, for requests whose latency is all that their caller sees.
	Eager bool

	slow     atomic.Bool // the last round trip was
	previous atomic.Pointer[chan struct{}]
}

// Send is [Group.Send].
func (p *Pacer[T, R]) Send(b *Batch[T, R], send func([]T) ([]R, []error)) {
	if previous := p.previous.Load(); b.Shared && !p.Eager && previous != nil && p.slow.Load() {
		timer := time.NewTimer(maxWait)
		select {
		case <-*previous:
		case <-timer.C:
		}
		timer.Stop()
	}
	done := b.Done // a pointer into b would keep its requests in memory
	p.Group.Send(b, func(requests []T) ([]R, []error) {
		p.previous.Store(&done)
		defer func(began time.Time) { p.slow.Store(time.Since(began) >= slowTrip) }(time.Now())
		return send(requests)
	})
}
