package js

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"time"

	"github.com/cocache/cocache/loaders/internal/pidlimit"
	"github.com/cocache/cocache/runtime/loader"
)

const (
	// workerThreads is the room that starting a worker requires. A dedicated worker has about 7
	// threads, and a shared one about 11.
	workerThreads = 12
	// serviceThreads is how many threads the service may need beyond one for each processor.
	serviceThreads = 24
	// minThreadReserve is kept free even if the service already has all the threads it should need.
	minThreadReserve = 8
	// threadWait is how long a start waits for room under a process limit.
	threadWait = 5 * time.Second
	// threadPoll is how often it looks again.
	threadPoll = 10 * time.Millisecond
	// shortageTime is how long after a shortage of threads pools do not add workers.
	shortageTime = time.Second
)

// availableThreads returns how many threads workers may create without endangering the service.
func availableThreads() int {
	root := os.DirFS("/")
	return pidlimit.Headroom(root) - max(minThreadReserve, runtime.GOMAXPROCS(0)+serviceThreads-pidlimit.Threads(root))
}

// reserveThreads claims room for one worker under the process limit, and keeps extra threads free.
// The caller must decrement s.launching once the worker has created its threads.
func (s *Supervisor) reserveThreads(extra int) bool {
	launching := int(s.launching.Add(1))
	s.mu.Lock()
	running := len(s.workers) // each may still add a thread
	s.mu.Unlock()
	if s.availableThreads() >= launching*workerThreads+running+extra {
		return true
	}
	s.launching.Add(-1)
	return false
}

// awaitThreads is like reserveThreads, but closes idle workers to make room, least recently used
// first, and otherwise waits for one to become idle. Callers are served in order.
func (s *Supervisor) awaitThreads(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, threadWait, fmt.Errorf(
		"start worker: %w: busy workers have filled the process limit (pids.max or RLIMIT_NPROC) for %v", loader.ErrHostResources, threadWait))
	defer cancel()
	select {
	case s.admitting <- struct{}{}:
		defer func() { <-s.admitting }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	for !s.reserveThreads(0) {
		now := time.Now()
		s.shortage.Store(&now)
		if spare := s.takeSpare(); spare != nil {
			spare.Close()
			continue
		}
		if w := s.longestIdle(); w != nil && s.launching.Load() == 0 { // a launch claims more than it will use
			s.retireSeats(w)
		}
		select {
		case <-time.After(threadPoll):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// longestIdle returns nil if all workers are busy.
func (s *Supervisor) longestIdle() (oldest *supervised) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, w := range s.workers {
		if w.calls.Load() == 0 && (oldest == nil || w.lastUsed.Load() < oldest.lastUsed.Load()) {
			oldest = w
		}
	}
	return oldest
}

// constrained reports whether memory or threads are short, so that a namespace which has a worker
// should not get another. It is false if s is nil.
func (s *Supervisor) constrained() bool {
	if s == nil {
		return false
	}
	shortage := s.shortage.Load()
	return s.memory.Exceeded() || shortage != nil && time.Since(*shortage) < shortageTime
}
