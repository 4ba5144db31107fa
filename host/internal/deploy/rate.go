package deploy

import (
	"slices"
	"sync"
	"time"
)

// rateLimiter counts the attempts of the last minute. Its zero value is ready.
type rateLimiter struct {
	mu    sync.Mutex
	times []time.Time // guarded by mu; oldest first
}

// take counts an attempt or returns a *RateError.
func (l *rateLimiter) take(perMinute int) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	l.times = slices.DeleteFunc(l.times, func(t time.Time) bool { return now.Sub(t) >= time.Minute })
	if over := len(l.times) - perMinute; over >= 0 {
		return &RateError{Limit: perMinute, RetryAfter: time.Minute - now.Sub(l.times[over])}
	}
	l.times = append(l.times, now)
	return nil
}
