package origin

import (
	"fmt"
	"sync"
	"time"

	"github.com/cocache/cocache/runtime/loader"
)

// Breaker is a circuit breaker. It opens after a number of consecutive failures, then
// admits one trial call per cooldown until a call succeeds. It is safe for concurrent use.
type Breaker struct {
	Failures int // 0 disables it
	Cooldown time.Duration

	mu        sync.Mutex
	failed    int
	nextTrial time.Time
}

// Allow returns nil if a call may start, and otherwise an error that says when to retry.
func (b *Breaker) Allow() error {
	if b.Failures == 0 {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.failed < b.Failures {
		return nil
	}
	if wait := time.Until(b.nextTrial); wait > 0 {
		return &loader.Error{Kind: loader.Retry, After: wait, Code: "circuit-open",
			Message: fmt.Sprintf("the circuit breaker is open: loads.circuit-breaker.failures = %d", b.Failures)}
	}
	b.nextTrial = time.Now().Add(b.Cooldown)
	return nil
}

// Record notes the result of a call, and reports whether it opened or closed the breaker.
func (b *Breaker) Record(succeeded bool) (changed bool) {
	if b.Failures == 0 {
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	wasOpen := b.failed >= b.Failures
	if succeeded {
		b.failed = 0
		return wasOpen
	}
	b.failed++
	b.nextTrial = time.Now().Add(b.Cooldown)
	return !wasOpen && b.failed >= b.Failures
}

// Left returns the time until the next trial call, or 0 if a call may start.
func (b *Breaker) Left() time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.Failures == 0 || b.failed < b.Failures {
		return 0
	}
	return max(time.Until(b.nextTrial), 0)
}

// Open reports whether the breaker is open.
func (b *Breaker) Open() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.Failures > 0 && b.failed >= b.Failures
}
