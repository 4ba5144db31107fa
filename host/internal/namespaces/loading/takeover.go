package loading

// A deferred loader that replaces a running one is opened at once. The running one is its fallback, and
// takes the loads if the opening is slow or fails.

import (
	"context"
	"reflect"
	"slices"
	"time"

	"github.com/cocache/cocache/host/config"
)

// takeoverWait is how long after a change loads wait for the new loader, before they use the fallback.
const takeoverWait = 2 * time.Second

// holdAsFallback returns the running loader that can take the loads of ns, or nil. s may be nil.
func (s *Source) holdAsFallback(ns config.Namespace) *Source {
	running := s
	if d := s.deferred(); d != nil {
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.source == nil {
			running = d.fallback
		}
	}
	if running == nil || running.HTTP() != nil { // an http loader depends on the routes of its version
		return nil
	}
	if _, isPlaceholder := running.loader.(failingLoader); isPlaceholder {
		return nil
	}
	for _, input := range running.of.Code().AllowNamespaces {
		if !slices.Contains(ns.Code().AllowNamespaces, input) { // it may be closed
			return nil
		}
	}
	for name, secret := range running.of.Code().Secrets {
		if next, kept := ns.Code().Secrets[name]; !kept || secret.Expose && !next.Expose { // a withdrawal applies at once
			return nil
		}
	}
	return running.hold()
}

// beginTakeover does nothing if d is nil or has no fallback.
func (d *deferredLoader) beginTakeover() {
	if d == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.fallback != nil {
		d.fallbackAt = time.Now().Add(takeoverWait)
		d.startLocked()
	}
}

func (d *deferredLoader) dropFallback() error {
	d.mu.Lock()
	fallback := d.fallback
	d.fallback = nil
	d.mu.Unlock()
	return fallback.release()
}

// StartState reports whether the loader is being opened to replace another, or else why the last attempt
// to open it has failed. s may be nil.
func (s *Source) StartState() (takingOver bool, _ error) {
	d := s.deferred()
	if d == nil {
		return false, nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.fallback != nil && d.err == nil, d.err
}

// UsesFallback waits as a load does, and reports whether a load may go to a replaced loader afterwards.
// s may be nil.
func (s *Source) UsesFallback(ctx context.Context) bool {
	d := s.deferred()
	if d == nil || d.currentFallback() == nil {
		return false
	}
	d.await(ctx)
	return d.current() == nil
}

func (d *deferredLoader) currentFallback() *Source {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.fallback
}

// EnforceGrants must follow a change of the tenant's plan. It gives up the fallback, which the plan may no
// longer allow, unless the new loader differs only in higher limits. s may be nil.
func (s *Source) EnforceGrants() error {
	d := s.deferred()
	if d == nil {
		return nil
	}
	if fallback := d.currentFallback(); fallback == nil || onlyRaisesLimits(fallback.of, s.of) {
		return nil
	}
	return d.dropFallback()
}

func onlyRaisesLimits(old, next config.Namespace) bool {
	a, b := comparableSpec(old), comparableSpec(next)
	was, limits := reflect.ValueOf(a.Limits), reflect.ValueOf(b.Limits)
	for i := range was.NumField() {
		if was.Field(i).Int() > limits.Field(i).Int() {
			return false
		}
	}
	a.Limits = b.Limits
	return reflect.DeepEqual(a, b) && old.CPU == next.CPU
}
