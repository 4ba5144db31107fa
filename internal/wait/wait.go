// Package wait has the ways in which goroutines wait: delays, signals, loops, locks per key, a semaphore that is
// fair between tenants, and a group that drains its users. A wait that takes a context ends when the context does.
//
// A signal is a channel with a capacity of one. Notifications that arrive while its receiver is
// busy are combined. A nil signal is never notified.
package wait

import (
	"context"
	"errors"
	"sync"
	"time"
)

// Sleep waits for d. It returns false if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) bool { return Pause(ctx, d, nil) }

// Pause waits for d, or until signal is notified. It returns false if ctx ends first.
func Pause(ctx context.Context, d time.Duration, signal <-chan struct{}) bool {
	return await(ctx, time.After(d), signal)
}

// For waits until signal is notified. It returns false if ctx ends first.
func For(ctx context.Context, signal <-chan struct{}) bool { return await(ctx, nil, signal) }

func await(ctx context.Context, timer <-chan time.Time, signal <-chan struct{}) bool {
	select {
	case <-ctx.Done():
		return false
	case <-timer:
	case <-signal:
	}
	return true
}

// Send sends value. It returns false if ctx ends while it waits. It calls ctx.Done only then, because that may allocate.
func Send[T any](ctx context.Context, to chan<- T, value T) bool {
	select {
	case to <- value:
		return true
	default:
	}
	select {
	case to <- value:
		return true
	case <-ctx.Done():
		return false
	}
}

// Notify wakes the receiver of a signal. It never blocks.
func Notify(signal chan<- struct{}) {
	select {
	case signal <- struct{}{}:
	default:
	}
}

// Every runs task at a fixed rate and when signal is notified, until ctx ends. It waits before the first run.
func Every(ctx context.Context, interval time.Duration, signal <-chan struct{}, task func()) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for await(ctx, ticker.C, signal) {
		task()
	}
}

// Repeat runs task at once, and again after each [Pause], until ctx ends.
func Repeat(ctx context.Context, pause time.Duration, signal <-chan struct{}, task func()) {
	for ctx.Err() == nil {
		task()
		Pause(ctx, pause, signal)
	}
}

// Backoff is a delay that doubles after each wait, up to Max.
type Backoff struct{ Delay, Max time.Duration }

// Wait sleeps for the current delay. It returns false if ctx ends first.
func (b *Backoff) Wait(ctx context.Context) bool {
	d := b.Delay
	b.Delay = min(2*d, b.Max)
	return Sleep(ctx, d)
}

// All calls fn for each item on its own goroutine, waits for all calls, and joins their errors.
func All[T any](items []T, fn func(T) error) error {
	errs := make([]error, len(items))
	var calls sync.WaitGroup
	for i, item := range items {
		calls.Go(func() { errs[i] = fn(item) })
	}
	calls.Wait()
	return errors.Join(errs...)
}
