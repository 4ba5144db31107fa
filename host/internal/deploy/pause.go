package deploy

import (
	"context"
	"sync/atomic"
	"time"
)

const (
	pauseTick = 100 * time.Millisecond
	// minPause is the gap between ticks from which a process may have missed a deployment.
	minPause = 3 * pauseTick
	// maxCatchUp bounds how long requests are held after a pause.
	maxCatchUp = 5 * time.Second
)

// pauseDetector notices that the process did not run for a while, as after SIGSTOP. The other
// instances may have completed a rollout without it. Times are durations since start.
type pauseDetector struct {
	start   time.Time
	tick    atomic.Int64
	resumed atomic.Int64 // the end of the last pause; 0 if there was none
	offline atomic.Bool  // Redis is unreachable, so there is nothing to wait for
}

func (p *pauseDetector) now() time.Duration { return time.Since(p.start) }
func (p *pauseDetector) reset()             { p.tick.Store(int64(p.now())) }

// resume records that a pause ends now, unless there is no way to catch up.
func (p *pauseDetector) resume() {
	if !p.offline.Load() {
		p.resumed.Store(int64(p.now()))
	}
}

// detectPause returns the current time and the end of the last pause.
func (m *Manager) detectPause() (now, resumed time.Duration) {
	p := &m.pauses
	now = p.now()
	gap := now - time.Duration(p.tick.Load())
	if gap > minPause {
		p.resume()
	}
	if gap > pauseTick/2 { // most requests only read
		p.tick.Store(int64(now))
	}
	return now, time.Duration(p.resumed.Load())
}

// CatchUp must be called before the namespace is read. Just after a pause it waits until the
// namespace no longer runs code whose values were invalidated. The follower's start counts as a
// pause, because a rollout may have completed while the loader was being opened. CatchUp returns
// true if the namespace may have been replaced since the request arrived.
func (f *Follower) CatchUp(ctx context.Context) bool {
	now, resumed := f.m.detectPause()
	resumed = max(resumed, f.startedAt)
	if resumed == 0 || now >= resumed+maxCatchUp {
		return false
	}
	caughtUp := func(s state) bool {
		return s.readAt >= resumed && (f.runtime.Running().Generation >= s.record.Generation || s.failed())
	}
	if s, _ := f.snapshot(); !caughtUp(s) { // a timer costs more than a hit
		if s.readAt < resumed {
			f.wake(urgent)
		}
		ctx, cancel := context.WithTimeout(ctx, resumed+maxCatchUp-now)
		defer cancel()
		defer context.AfterFunc(f.m.ctx, cancel)()
		f.await(ctx, caughtUp)
	}
	return true
}
