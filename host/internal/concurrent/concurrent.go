// Package concurrent runs a function on all elements of a slice at once.
package concurrent

import (
	"errors"
	"sync"
)

// ForEach calls fn for each item on its own goroutine, waits for all, and joins their errors.
func ForEach[T any](items []T, fn func(T) error) error {
	errs := make([]error, len(items))
	var calls sync.WaitGroup
	for i, item := range items {
		calls.Go(func() { errs[i] = fn(item) })
	}
	calls.Wait()
	return errors.Join(errs...)
}
