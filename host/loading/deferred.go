package loading

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/directory"
	"github.com/cocache/cocache/host/drain"
	"github.com/cocache/cocache/loaders"
	"github.com/cocache/cocache/loaders/child"
	"github.com/cocache/cocache/runtime/loader"
)

// Defer returns a source that opens its loader at the first load, and then calls opened. Loads fail
// while the loader cannot be opened. Defer returns current, which may be nil, if that is already
// what ns asks for, and nil if ns has no code.
func (o *Opener) Defer(ns config.Namespace, limits config.Deploy, current *Source, opened func(context.Context)) *Source {
	if ns.Code() == nil {
		return nil
	}
	if current.runs(ns) && current.Late == nil {
		return current
	}
	if ns.Code().Engine == config.HTTP { // it costs nothing to open, and its routes need it before any load
		if s, err := o.open(context.Background(), ns, opening{}); err == nil {
			return s
		}
	}
	s := &Source{of: ns, calls: drain.NewGroup(), log: o.tenantLog(ns), neighbours: &neighbours{}}
	d := &deferredLoader{opened: opened, open: func(ctx context.Context) (*Source, error) {
		inner, err := o.OpenDeployed(ctx, ns, limits, nil)
		if err != nil {
			return nil, err
		}
		if inner.neighbours != nil {
			inner.neighbours.among.Store(new(directory.Directory(sharedInputs{s.neighbours})))
		}
		inner.cpu.SetShare(cpuSettingsOf(ns).share)
		return inner, nil
	}}
	d.ctx, d.cancel = context.WithCancel(context.Background())
	s.loader = d
	return s
}

// Deferred reports whether the source has yet to open its loader. s may be nil.
func (s *Source) Deferred() bool {
	if s == nil {
		return false
	}
	d, ok := s.loader.(*deferredLoader)
	return ok && d.current() == nil
}

// Await opens the loader if that was deferred. The opening continues if ctx ends.
func (s *Source) Await(ctx context.Context) (err error) {
	if d, ok := s.loader.(*deferredLoader); ok {
		_, err = d.await(ctx)
	}
	return err
}

// TakesBatches reports whether the loader is open and has LoadAll. s may be nil.
func (s *Source) TakesBatches() bool {
	if s == nil {
		return false
	}
	if d, ok := s.loader.(*deferredLoader); ok {
		return d.current().TakesBatches()
	}
	_, ok := s.loader.(loader.BatchLoader)
	return ok
}

// sharedInputs gives an opened loader the namespaces that its deferred source was given last.
type sharedInputs struct{ of *neighbours }

func (in sharedInputs) Names() []string { return (*in.of.among.Load()).Names() }

func (in sharedInputs) Namespace(name string) (*directory.Namespace, bool) {
	return (*in.of.among.Load()).Namespace(name)
}

// deferredLoader implements loaders.Loader and loader.BatchLoader with a source that it opens on demand.
type deferredLoader struct {
	open   func(context.Context) (*Source, error)
	opened func(context.Context)

	ctx     context.Context // canceled under mu, by Close
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu      sync.Mutex // guards the fields below
	source  *Source
	attempt chan struct{} // closed when the running attempt ends; nil if there is none
	err     error         // of the last attempt
	retryAt time.Time
	backoff child.Backoff
}

func (d *deferredLoader) current() *Source {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.source
}

// await returns the open source. Concurrent callers share one attempt to open it.
func (d *deferredLoader) await(ctx context.Context) (*Source, error) {
	if attempt := d.start(); attempt != nil {
		select {
		case <-attempt:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.source == nil && d.err == nil {
		return nil, errGone
	}
	return d.source, d.err
}

// start begins an attempt if one is due, and returns the running one.
func (d *deferredLoader) start() <-chan struct{} {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.source == nil && d.attempt == nil && d.ctx.Err() == nil && !time.Now().Before(d.retryAt) {
		d.attempt = make(chan struct{})
		d.running.Go(d.try)
	}
	return d.attempt
}

func (d *deferredLoader) try() {
	source, err := d.open(d.ctx)
	if err != nil && !errors.Is(err, loader.ErrHostResources) {
		err = &loader.Error{Kind: loader.Retry, Message: "the loader cannot be started: " + loader.Clean(err.Error())}
	}
	d.mu.Lock()
	d.source, d.err, d.retryAt = source, err, time.Now().Add(d.backoff.Ended(0))
	close(d.attempt)
	d.attempt = nil
	d.mu.Unlock()
	if err == nil {
		d.opened(d.ctx)
	}
}

func (d *deferredLoader) Load(ctx context.Context, req loader.Request) (loader.Result, error) {
	source, err := d.await(ctx)
	if err != nil {
		return loader.Result{}, err
	}
	return source.loader.Load(ctx, req)
}

func (d *deferredLoader) LoadAll(ctx context.Context, reqs []loader.Request) ([]loader.Outcome, error) {
	source, err := d.await(ctx)
	if err != nil {
		return nil, err
	}
	return batch{source}.LoadAll(ctx, reqs)
}

func (d *deferredLoader) Figures() loaders.Figures {
	if source := d.current(); source != nil {
		return source.loader.Figures()
	}
	return loaders.Figures{}
}

// Close cancels a running attempt, and closes the loader if it was opened.
func (d *deferredLoader) Close() error {
	d.mu.Lock()
	d.cancel()
	d.mu.Unlock()
	d.running.Wait()
	return d.current().GiveWay(context.Background(), nil) // the outer source has waited for the calls
}
