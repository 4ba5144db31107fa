package deploy

import (
	"context"
	"time"

	"github.com/cocache/cocache/loaders/child"
	"github.com/cocache/cocache/runtime/loader"
)

// activation is the state of a follower's attempts to run the live version.
type activation struct {
	running  bool
	err      error  // of the last attempt
	revision uint64 // the revision that err belongs to
	backoff  child.Backoff
	retryAt  time.Time
}

// failed reports whether the last attempt to activate the current record failed.
func (s state) failed() bool {
	return s.activation.err != nil && s.activation.revision == s.record.Revision
}

// behind reports whether the instance should run something else than it does.
func (f *Follower) behind(s state) bool {
	running := f.runtime.Running()
	live := s.record.live()
	if s.record.Revision == 0 {
		// Only an instance that could not tell at its start falls back to the configured loader.
		return running.Version == 0 && running.Err != nil && s.readAt > 0 && s.recordErr == nil
	}
	return running.Err != nil || running.Version != live.Version || running.SHA256 != live.SHA256 || running.Generation < s.record.Generation
}

// Confirm reports whether the follower knows every deployment that was acknowledged before the call.
func (f *Follower) Confirm(ctx context.Context) bool {
	return !f.settings.Load().shared || f.freshness.Confirm(ctx, f.refresh)
}

// Behind reports whether the follower knows of a deployment that the namespace does not run.
func (f *Follower) Behind() bool {
	s, _ := f.snapshot()
	return f.behind(s)
}

// advance saves the known record with its code, and starts to run that code. The activation gets a
// goroutine, because a tenant decides how long its code takes to compile, and could keep all workers busy.
func (f *Follower) advance(ctx context.Context) {
	s, _ := f.snapshot()
	if s.activation.running || s.failed() && time.Now().Before(s.activation.retryAt) {
		return
	}
	due := f.behind(s) || s.failed()
	if !due && f.isSaved(s.record) {
		return
	}
	release := f.release(ctx, s.record)
	f.save(ctx, s.record, release.Code)
	if due {
		f.update(func(s *state) { s.activation.running = true })
		f.m.start(func() { f.activate(f.ctx, s, release) })
	}
}

// activate switches to release if the instance is behind, and has the outcome reported.
func (f *Follower) activate(ctx context.Context, before state, release Release) {
	outcome := activation{revision: before.record.Revision}
	if f.behind(before) {
		outcome.err = f.run(ctx, release)
		switch {
		case outcome.err == nil:
			f.log.Info("deployment is live on this instance", "version", release.Version, "sha256", release.SHA256)
		case ctx.Err() == nil && !before.failed():
			f.log.Error("cannot run the deployed version; retrying", "version", release.Version, "error", loader.Clean(outcome.err.Error()))
		}
	}
	if outcome.err != nil {
		if before.failed() {
			outcome.backoff = before.activation.backoff
		}
		outcome.retryAt = time.Now().Add(outcome.backoff.Ended(0))
	}
	f.update(func(s *state) { s.activation = outcome })
	f.wake(urgent)
}

func (f *Follower) run(ctx context.Context, release Release) error {
	if release.Err != nil {
		return release.Err
	}
	return f.runtime.Activate(ctx, release)
}
