package loading

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"sync/atomic"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/host/internal/tenants/tenantlog"
	"github.com/cocache/cocache/host/telemetry/figures"
	"github.com/cocache/cocache/host/telemetry/metrics"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/loaders"
	"github.com/cocache/cocache/loaders/sched"
	"github.com/cocache/cocache/runtime/loader"
)

// Source is a namespace's open loader, which another may replace. Serve and GiveWay are
// not called side by side. A nil Source is that of a namespace without a loader.
type Source struct {
	// Late is why its program did not run when the service started; nil if it did.
	Late error

	of         config.Namespace
	loader     loaders.Loader
	neighbours *neighbours // nil: it may read none
	calls      *wait.DrainGroup
	cpu        *sched.Account // may be nil
	log        *tenantlog.Writer
	counted    *metrics.Account // set when it serves
	next       *Source          // set before calls is drained; nil: there is none
	holds      atomic.Int32     // see hold
}

// runs reports whether the source is what a namespace asks for. A program that no
// checksum names may have changed.
func (s *Source) runs(ns config.Namespace) bool {
	if s == nil || ns.Code().Engine == config.Process && ns.Code().SHA256 == "" {
		return false
	}
	return reflect.DeepEqual(comparableSpec(s.of), comparableSpec(ns)) && cpuSettingsOf(s.of) == cpuSettingsOf(ns) && s.of.Tenant == ns.Tenant &&
		slices.Equal(s.of.Code().AllowNamespaces, ns.Code().AllowNamespaces)
}

// Serve is called when the configuration that the source was opened for is in force, and
// again with each later one that keeps it: among are the namespaces that it may read from
// now on.
func (s *Source) Serve(among directory.Directory, m *metrics.Metrics) {
	if s.neighbours != nil {
		s.neighbours.among.Store(&among)
	}
	if s.counted == nil {
		s.deferred().beginTakeover()
		s.cpu.SetShare(cpuSettingsOf(s.of).share)
		s.counted = m.Watch(s.of.Name, func() figures.Figures {
			l := figures.Loader(s.loader.Figures())
			return figures.Figures{Loader: &l}
		})
	}
}

// GiveWay sends later calls to next, waits until ctx ends for those under way, and closes
// the loader; what still runs then ends with the process. It does nothing if next is the
// source itself. Without a next, later calls fail.
func (s *Source) GiveWay(ctx context.Context, next *Source) error {
	if s == nil || s == next {
		return nil
	}
	s.next = next
	if err := s.calls.Drain(ctx); err != nil {
		s.cpu.Close()
		return fmt.Errorf("close loader of %s: calls are still running: %w", s.of.Name, err)
	}
	return s.release()
}

// hold keeps the loader open beyond GiveWay, until release is called once more. It must be open.
func (s *Source) hold() *Source {
	s.holds.Add(1)
	return s
}

func (s *Source) release() error {
	if s == nil || s.holds.Add(-1) >= 0 {
		return nil
	}
	defer s.cpu.Close()
	err := s.loader.Close()
	if s.counted != nil {
		s.counted.Close()
	}
	if err != nil {
		return fmt.Errorf("close loader of %s: %w", s.of.Name, err)
	}
	return nil
}

// Loader is what a cache asks; it takes batches if the source's code does. It is nil
// without a source.
func (s *Source) Loader() loader.Loader {
	if s == nil {
		return nil
	}
	if s.TakesBatches() {
		return batch{s}
	}
	return loader.Func(s.load)
}

type batch struct{ *Source }

// Load implements loader.Loader.
func (b batch) Load(ctx context.Context, req loader.Request) (loader.Result, error) {
	return b.load(ctx, req)
}

// LoadAll implements loader.BatchLoader.
func (b batch) LoadAll(ctx context.Context, reqs []loader.Request) ([]loader.Outcome, error) {
	s, err := b.enter()
	if err != nil {
		return nil, err
	}
	defer s.calls.Leave()
	return s.loadAll(ctx, reqs)
}

func (s *Source) loadAll(ctx context.Context, reqs []loader.Request) ([]loader.Outcome, error) {
	if l, ok := s.loader.(loader.BatchLoader); ok {
		return l.LoadAll(tenantlog.WithKey(ctx, ""), reqs)
	}
	all := make([]loader.Outcome, len(reqs)) // of a successor that takes no batches
	for i, req := range reqs {
		all[i].Result, all[i].Err = s.loader.Load(tenantlog.WithKey(ctx, req.Key), req)
	}
	return all, nil
}

func (s *Source) load(ctx context.Context, req loader.Request) (loader.Result, error) {
	s, err := s.enter()
	if err != nil {
		return loader.Result{}, err
	}
	defer s.calls.Leave()
	if s.of.Join == nil { // a key function is called with a value, not a key
		ctx = tenantlog.WithKey(ctx, req.Key)
	}
	return s.loader.Load(ctx, req)
}

// enter is the source that takes a call: this one or, once it has given way, the one that
// is in its place now.
func (s *Source) enter() (*Source, error) {
	for ; s != nil; s = s.next {
		if s.calls.Enter() {
			return s, nil
		}
	}
	return nil, errGone
}

// errGone is for a refresh whose namespace has lost its loader meanwhile.
var errGone = &loader.Error{Kind: loader.Retry, Message: "the loader was removed by a reload or shutdown"}
