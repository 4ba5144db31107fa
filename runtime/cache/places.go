package cache

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cocache/cocache/runtime/policy"
)

// places bounds the loads of a namespace that run at once and those that wait
// for one of them to end.
type places struct {
	mu     sync.Mutex
	limits policy.Loads    // guarded by mu; the latest policy's
	taken  int             // guarded by mu
	queue  []chan struct{} // guarded by mu; who is given a place leaves it, and has his closed
}

// limit sets the bounds; what runs or waits goes on.
func (p *places) limit(by policy.Loads) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.limits = by
	p.admitLocked()
}

func (p *places) admitLocked() {
	for len(p.queue) > 0 && p.taken < p.limits.MaxConcurrent {
		p.taken++
		close(p.queue[0])
		p.queue = p.queue[1:]
	}
}

// take takes a place, queueing for at most queue-wait.
func (p *places) take(ctx context.Context) error {
	turn, limits, err := p.enter()
	if turn == nil {
		return err
	}
	timer := time.NewTimer(limits.QueueWait)
	defer timer.Stop()
	select {
	case <-turn:
		return nil
	case <-timer.C:
		err = overloaded(limits)
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	if p.leave(turn) {
		return err
	}
	return nil // given a place this very moment
}

// enter takes a place or, if there is room, a turn in the queue.
func (p *places) enter() (turn chan struct{}, limits policy.Loads, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.taken < p.limits.MaxConcurrent { // so nobody waits
		p.taken++
		return nil, p.limits, nil
	}
	if most := max(p.limits.MaxQueued, 0); len(p.queue) >= most {
		return nil, p.limits, &OverloadedError{Limit: "loads.max-queued", Value: fmt.Sprint(most), RetryAfter: p.limits.QueueWait}
	}
	turn = make(chan struct{})
	p.queue = append(p.queue, turn)
	return turn, p.limits, nil
}

// leave leaves the queue; false for who is no longer in it, but has a place.
func (p *places) leave(turn chan struct{}) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	at := slices.Index(p.queue, turn)
	if at >= 0 {
		p.queue = slices.Delete(p.queue, at, at+1)
	}
	return at >= 0
}

// takeFree takes a place that is free now.
func (p *places) takeFree() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.taken >= p.limits.MaxConcurrent {
		return overloaded(p.limits)
	}
	p.taken++
	return nil
}

func (p *places) free() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.taken--
	p.admitLocked()
}

// now is how many loads run, and how many wait.
func (p *places) now() (running, queued int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.taken, len(p.queue)
}

func overloaded(limits policy.Loads) error {
	return &OverloadedError{Limit: "loads.max-concurrent", Value: fmt.Sprint(limits.MaxConcurrent), RetryAfter: limits.QueueWait}
}
