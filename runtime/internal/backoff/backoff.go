// Package backoff provides delays that end early when a context is canceled.
package backoff

import (
	"context"
	"time"
)

// Sleep waits for d. It returns false if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// Exponential is a delay that doubles after each wait, up to Max.
type Exponential struct{ Delay, Max time.Duration }

// Wait sleeps for the current delay. It returns false if ctx ends first.
func (e *Exponential) Wait(ctx context.Context) bool {
	d := e.Delay
	e.Delay = min(2*d, e.Max)
	return Sleep(ctx, d)
}
