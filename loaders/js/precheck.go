package js

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/loaders/js/worker"
)

const (
	// maxPrecheckSource is the size above which compiling costs more than starting a worker.
	maxPrecheckSource = 64 << 10
	// precheckTimeout bounds the compilation and the top level of one script.
	precheckTimeout = 250 * time.Millisecond
	// maxIdleCheckers bounds the checkers that are kept for scripts with different memory limits.
	maxIdleCheckers = 16
)

// checker is a worker that validates scripts one after another, each in a fresh runtime. It
// receives only source code: no settings, secrets, keys or capabilities. It never serves a load.
type checker struct {
	*worker.Process
	maxMemory int64
}

// precheck finds the exports of one of many scripts without starting a process for it, which would
// make a start or reload ten times slower. It returns false if the script failed or tried to use
// its host. The script's own worker then gives the verdict, so that one script cannot get another rejected.
func (s *Supervisor) precheck(ctx context.Context, spec *Spec, warn func(unconfined error)) (guest.Exports, bool) {
	if spec.Library == nil || spec.Isolation == Trusted || spec.Isolation == Shared || s.ctx == nil || len(spec.Source) > maxPrecheckSource {
		return guest.Exports{}, false
	}
	c := s.takeChecker(spec.MaxMemory)
	if c == nil {
		return guest.Exports{}, false
	}
	ctx, cancel := context.WithTimeout(ctx, min(spec.Timeout, precheckTimeout))
	defer cancel()
	var exports guest.Exports
	var host denyingHost
	err := c.Load(ctx, &worker.Spec{Name: spec.Name, Source: spec.Source, MaxMemory: spec.MaxMemory})
	if err == nil {
		exports, err = c.Inspect(ctx, &host, guest.Call{Derive: spec.KeyFunction})
	}
	if err != nil {
		c.Close()
		return guest.Exports{}, false
	}
	warn(c.Unconfined)
	s.keepChecker(c)
	return exports, !host.used.Load()
}

// takeChecker returns an idle checker with the given memory limit, a new one, or nil.
func (s *Supervisor) takeChecker(maxMemory int64) *checker {
	s.mu.Lock()
	for i, c := range s.checkers {
		if c.maxMemory == maxMemory {
			s.checkers = slices.Delete(s.checkers, i, i+1)
			s.mu.Unlock()
			return c
		}
	}
	s.mu.Unlock()
	if p := s.startSpare(); p != nil {
		return &checker{p, maxMemory}
	}
	return nil
}

// keepChecker keeps a checker for the next script.
func (s *Supervisor) keepChecker(c *checker) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.checkers = append(s.checkers, c); len(s.checkers) > maxIdleCheckers {
		s.checkers[0].Close()
		s.checkers = slices.Delete(s.checkers, 0, 1)
	}
}

// CloseCheckers ends the workers that Open used to validate scripts. Call it when a set of
// loaders has been opened.
func (s *Supervisor) CloseCheckers() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.checkers {
		c.Close()
	}
	s.checkers = nil
}

// denyingHost grants nothing and records whether the script asked for anything.
type denyingHost struct{ used atomic.Bool }

func (h *denyingHost) Fetch(context.Context, capability.FetchRequest) (capability.FetchResponse, error) {
	h.used.Store(true)
	return capability.FetchResponse{}, capability.ErrDenied
}

func (h *denyingHost) Get(context.Context, string, string) (capability.Read, bool, error) {
	h.used.Store(true)
	return capability.Read{}, false, capability.ErrDenied
}

func (h *denyingHost) Log(context.Context, slog.Level, string) { h.used.Store(true) }
