package deploy

// A check with a sample can take half a minute, so it gives way to rollbacks.

import (
	"context"
	"fmt"
	"sync"
)

var errSuperseded = fmt.Errorf("%w: a rollback or another deployment has cancelled the sample; check the history before you try again", ErrConflict)

// takeUploadSlot waits for the namespace's turn. A request that isUrgent cancels the samples before it.
func (f *Follower) takeUploadSlot(ctx context.Context, isUrgent bool) error {
	if isUrgent {
		f.update(func(s *state) { s.waitingRollbacks++ })
		defer f.update(func(s *state) { s.waitingRollbacks-- })
	}
	select {
	case f.uploadSlot <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// watchSample returns a context that ends when a rollback waits here, or when any instance replaces the
// live code. The caller must hold the upload slot, and call stop.
func (f *Follower) watchSample(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	compared := f.known().live().Version
	var watcher sync.WaitGroup
	watcher.Go(func() {
		f.await(ctx, func(s state) bool { return s.waitingRollbacks > 0 || s.record.live().Version != compared })
		cancel(errSuperseded)
	})
	return ctx, func() {
		cancel(nil)
		watcher.Wait()
	}
}
