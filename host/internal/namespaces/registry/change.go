package registry

// This file opens, replaces and closes namespaces. A start, a reload, a deployment and the
// shutdown are each one change. So are a tenant's first use, change and idle timeout. All take the
// same steps:
//
//  1. Plan: list the definitions to put and the entries to remove.
//  2. Open the loaders.
//  3. Build the versions. This is the last step that can fail.
//  4. Publish the versions.
//  5. Retire what was replaced or removed, in the background.
//
// A configuration holds changeLock for steps 1 to 4, so that deployments cannot starve it. A
// deployment takes the lock only after step 2, so that a tenant's slow code cannot block a reload.

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/deploy"
	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/host/internal/namespaces/loading"
	"github.com/cocache/cocache/host/telemetry/figures"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/cache"
)

// eagerNamespaces is how many namespaces, in the order of their names, subscribe before they are
// read. A small service then finds missing channel rights before it reports ready.
const eagerNamespaces = 8

var (
	errClosed   = errors.New("the namespaces are closed")
	errConflict = errors.New("the namespace was changed while its loader was being opened")
)

// change puts and removes a set of namespaces.
type change struct {
	registry *Registry
	view     *View // the active one after the change
	updates  []*update
	added    map[string]*entry // those of updates that are new
	removals []*entry

	// readersIdle is closed when every version with inputs that this change or an earlier one
	// retires is idle. Both are set in step 4.
	readersIdle        chan struct{}
	earlierReadersIdle <-chan struct{}
}

// update gives one entry a new version.
type update struct {
	entry      *entry
	base       *Version // the version that it replaces; nil for a new entry
	definition definition
	eager      bool
	follower   *deploy.Follower // nil unless the namespace is deployable
	source     *loading.Source  // set in step 2
	version    *Version         // set in step 3

	startFailed bool // set in step 2 of a start, if the loader has failed after a request or a query

	// Set in step 4; see routerules.go.
	rulesUnrecorded bool // Redis has failed
	rulesLinger     bool // requests still run under the rules of base, which have changed
}

// Apply makes cfg the active configuration, or changes nothing. The caller has checked that it
// changes no field that needs a restart, such as a namespace's type.
func (r *Registry) Apply(ctx context.Context, cfg *config.Config) error {
	return r.apply(ctx, cfg, r.plan)
}

// apply takes all steps of the change that plan returns for cfg.
func (r *Registry) apply(ctx context.Context, cfg *config.Config, plan func(context.Context, *config.Config) *change) error {
	if err := r.lock(ctx); err != nil {
		return err
	}
	defer r.unlock()
	c := plan(ctx, cfg)
	if err := c.openLoaders(ctx, false); err != nil {
		return err
	}
	if err := c.commit(ctx); err != nil {
		return err
	}
	for t := range r.tenants.all() {
		t.outdate() // its plan may have changed
	}
	for _, u := range c.updates {
		if u.startFailed { // the attempts continue, and are logged, without a load
			r.background.Go(func() { _ = u.source.Await(r.deadline) })
		}
	}
	if c.view.Generation == 1 && r.opts.Catalog != nil {
		r.startTenants(ctx)
	}
	return nil
}

// DryRun opens the loaders that Apply would open, and closes them again.
func (r *Registry) DryRun(ctx context.Context, cfg *config.Config) error {
	if err := r.lock(ctx); err != nil {
		return err
	}
	defer r.unlock()
	c := r.plan(ctx, cfg)
	return errors.Join(c.openLoaders(ctx, true), c.abort())
}

// Close removes every namespace. It waits for a running change, for requests and loads, and for the
// delivery of queued invalidations, at most until the registry's deadline. Later changes fail.
func (r *Registry) Close() error {
	if r.lock(context.Background()) != nil {
		return nil // already closed
	}
	c := r.plan(context.Background(), withoutNamespaces(r.View().Config))
	c.publish()
	r.closed = true
	r.unlock()
	waitForTenants := r.tenants.stop()
	err := c.retire()
	r.background.Wait()
	return errors.Join(err, waitForTenants())
}

// prepareDeployment takes steps 1 and 2 of a deployment, without the lock.
func (e *entry) prepareDeployment(ctx context.Context, release deploy.Release) (*change, error) {
	base := e.latest()
	if !base.definition.namespace.Deployable() {
		return nil, deploy.ErrNotDeployable
	}
	u := &update{entry: e, base: base, definition: base.definition}
	u.definition.release = release
	var err error
	if u.source, err = e.registry.opts.Loaders.OpenDeployed(ctx, u.definition.effective(), u.definition.settings, nil, false); err != nil {
		return nil, err
	}
	return &change{registry: e.registry, updates: []*update{u}}, nil
}

// commitDeployment takes the other steps, unless the namespace has changed in between.
func (c *change) commitDeployment(ctx context.Context) error {
	r, u := c.registry, c.updates[0]
	if err := r.lock(ctx); err != nil {
		return errors.Join(err, c.abort())
	}
	defer r.unlock()
	if u.entry.isRemoved() {
		return errors.Join(deploy.ErrNotDeployable, c.abort())
	}
	if u.entry.active() != u.base {
		return errors.Join(errConflict, c.abort())
	}
	c.view, u.follower = r.View(), u.entry.follower.Load()
	return c.commit(ctx)
}

// fitLoader replaces the active version if its loader has turned out to be of another kind.
func (e *entry) fitLoader(ctx context.Context) {
	if base := e.active(); base.Space != nil && !base.fitsLoader() {
		c := &change{registry: e.registry, updates: []*update{{entry: e, base: base, definition: base.definition, source: base.source}}}
		if errors.Is(c.commitDeployment(ctx), errConflict) {
			e.fitLoader(ctx)
		}
	}
}

// plan is step 1 for a configuration.
func (r *Registry) plan(ctx context.Context, cfg *config.Config) *change {
	c, wanted := r.planUpdates(ctx, cfg), make(map[string]bool, len(cfg.Namespaces))
	for _, ns := range cfg.Namespaces {
		wanted[ns.Name] = true
	}
	for e := range r.all() {
		if !wanted[e.name] {
			c.removals = append(c.removals, e)
		}
	}
	return c
}

// planUpdates is plan without the removals. It skips the namespaces that are unchanged (rule 2).
func (r *Registry) planUpdates(ctx context.Context, cfg *config.Config) *change {
	active := r.View()
	c := &change{registry: r, view: &View{Generation: active.Generation + 1, Since: time.Now(), Config: cfg, registry: r}, added: map[string]*entry{}}
	var deployable []*update
	for i, ns := range cfg.Namespaces {
		e, d := r.find(ns.Name), define(cfg, ns)
		if e == nil {
			e = r.newEntry(ns, c.view.Generation)
			c.added[ns.Name] = e
		} else if e.active().definition.sameConfiguration(d) {
			continue
		}
		u := &update{entry: e, base: e.active(), definition: d, eager: i < eagerNamespaces && !r.onDemand}
		if c.updates = append(c.updates, u); ns.Deployable() {
			deployable = append(deployable, u)
		}
	}
	_ = wait.All(deployable, func(u *update) error { u.resolveRelease(ctx, cfg); return nil })
	return c
}

// openLoaders is step 2 for a configuration. An unchanged loader is kept. A configured loader that
// cannot run fails the change. Deployed code that cannot run fails only its namespace's loads,
// because a tenant must not be able to block a start or a reload. An origin must not block a start
// either, so a loader that may have failed because of one is deferred then.
func (c *change) openLoaders(ctx context.Context, dryRun bool) (err error) {
	opener := c.registry.opts.Loaders
	if c.registry.onDemand {
		for _, u := range c.updates {
			u.deferLoader(opener)
		}
		return nil
	}
	configured, running := withoutNamespaces(c.view.Config), loading.Sources{}
	for _, u := range c.updates {
		if u.base != nil {
			running[u.entry.name] = u.base.source
		}
		if !u.definition.isDeployed() {
			configured.Namespaces = append(configured.Namespaces, u.definition.effective())
		}
	}
	var opened loading.Sources
	if c.view.Generation == 1 {
		opened, err = opener.Start(ctx, configured)
	} else {
		opened, err = opener.Open(ctx, configured, running, dryRun)
	}
	if err != nil {
		return err
	}
	return wait.All(c.updates, func(u *update) error {
		d := &u.definition
		if u.source = opened[u.entry.name]; d.release.Code != nil {
			u.source, d.release.Err = opener.OpenDeployed(ctx, d.effective(), d.settings, running[u.entry.name], dryRun)
		}
		if d.release.Err != nil {
			u.source = opener.Unavailable(d.effective(), d.release.Err)
		}
		if c.view.Generation == 1 && u.source.Deferred() {
			u.startFailed = true
			u.deferLoader(opener) // unlike the source from Start, this one reports its attempts to the entry
		}
		return nil
	})
}

// commit takes steps 3 to 5. The caller holds changeLock.
func (c *change) commit(ctx context.Context) error {
	if err := c.build(ctx); err != nil {
		return errors.Join(err, c.abort())
	}
	c.beginRules(ctx)
	if r := c.registry; !r.onDemand && r.View().Generation == 0 {
		r.spool.start(c.view.Config)
	}
	c.publish()
	c.endRules(c.registry.deadline)
	c.registry.background.Go(func() {
		if err := c.retire(); err != nil {
			c.registry.opts.Log.Warn("failed to close the previous configuration's namespaces or loaders", "generation", c.view.Generation, "error", err)
		}
	})
	return nil
}

// build is step 3. New entries come first, because only they can fail for reasons outside the
// configuration, and building a successor cannot be undone. They are built concurrently, because
// without Redis each waits for a command timeout.
func (c *change) build(ctx context.Context) error {
	additions := slices.DeleteFunc(slices.Clone(c.updates), func(u *update) bool { return u.base != nil })
	err := wait.All(additions, func(u *update) error {
		if err := c.registry.removed.admit(ctx, u.entry); err != nil {
			return err
		}
		return c.buildVersion(ctx, u)
	})
	// After a cancellation, a new cache may not have learned whether it may publish.
	if err = cmp.Or(err, context.Cause(ctx)); err != nil {
		return err
	}
	for _, u := range c.updates {
		if u.base != nil {
			if err := c.buildVersion(ctx, u); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *change) buildVersion(ctx context.Context, u *update) error {
	e, ns := u.entry, u.definition.effective()
	e.setQuotas(ns)
	u.version = &Version{entry: e, generation: c.view.Generation, definition: u.definition, config: ns, source: u.source,
		inputs: directory.Map{}, storage: e.storage, shares: c.registry.opts.Resources.Of(ns), requests: wait.NewDrainGroup(), idle: make(chan struct{}),
		api: directory.Namespace{Name: e.name, Codec: e.codec, CacheControl: ns.CacheControl, Quota: e.rate, Inflight: e.inflight, CountResponse: e.countResponse}}
	if e.id.Tenant != "" {
		u.version.api.CountServed = func(bytes int) { e.meter.AddServed(bytes) }
		u.version.api.BillRead = func() { e.meter.AddRead() }
	}
	if u.base != nil {
		u.version.predecessorIdle = u.base.idle
	}
	for _, local := range u.definition.inputNames() {
		name := e.id.Sibling(local).Storage()
		u.version.addInput(cmp.Or(c.added[name], c.registry.find(name)))
	}
	if ns.Join != nil {
		return u.version.buildJoin()
	}
	return u.version.buildSpace(ctx, u.base, !u.eager)
}

// abort closes what steps 2 and 3 have opened. No request has seen it.
func (c *change) abort() error {
	var errs []error
	for _, u := range c.updates {
		var running *loading.Source
		if u.base != nil {
			running = u.base.source
		} else if u.version != nil && u.version.Space != nil {
			errs = append(errs, u.version.Space.Close(context.Background()))
		}
		errs = append(errs, u.source.GiveWay(context.Background(), running))
	}
	for _, e := range c.added {
		e.keyStats.Close()
	}
	return errors.Join(errs...)
}

// publish is step 4. Requests ignore what is staged for a generation until its view is stored
// (rule 1). A deployment stays in the active generation, so its one version is visible when staged.
func (c *change) publish() {
	c.stage()
	c.registry.view.Store(c.view)
	c.unstage()
}

func (c *change) stage() {
	r := c.registry
	for _, u := range c.updates {
		e, v := u.entry, u.version
		if v.source != nil {
			v.source.Serve(v.inputs, r.opts.Metrics)
		}
		if u.base != nil {
			e.staged.Store(v)
		} else {
			c.add(v)
		}
		e.setFollower(u.follower, c.view.Config)
	}
	for _, e := range c.removals {
		e.removedIn.Store(int64(c.view.Generation))
		e.setFollower(nil, nil)
		r.removed.add(e)
	}
}

// add registers a new entry with its first version.
func (c *change) add(first *Version) {
	r, e := c.registry, first.entry
	if first.source != nil && first.source.Late != nil {
		e.counters.Failed(first.source.Late)
	}
	r.removed.copyBacklogs(first)
	e.current.Store(first)
	e.account = r.opts.Metrics.Watch(e.name, e.figures)
	e.meter = r.opts.Usage.Meter(e.id, func() figures.Figures { return r.opts.Metrics.Figures(e.name) })
	r.entries.Store(e.name, e)
}

func (c *change) unstage() {
	r := c.registry
	for _, u := range c.updates {
		u.entry.current.Store(u.version)
		u.entry.staged.Store(nil)
	}
	for _, e := range c.removals {
		r.entries.Delete(e.name)
	}
	r.changes.Add(1)
	c.readersIdle = make(chan struct{})
	c.earlierReadersIdle, r.readersIdle = r.readersIdle, c.readersIdle
}

// retire is step 5. Namespaces do not wait for each other, except as rule 4 demands.
func (c *change) retire() error {
	deadline := c.registry.deadline
	// A client may take hours, and a namespace that is added again waits for its predecessor.
	requestDeadline, cancel := context.WithTimeout(deadline, c.view.Config.Shutdown.Timeout)
	defer cancel()

	var retired []*Version
	var tasks []func() error
	for _, u := range c.updates {
		if u.base == nil {
			continue
		}
		retired = append(retired, u.base)
		tasks = append(tasks, func() error {
			defer close(u.base.idle)
			u.base.awaitRequests(requestDeadline)
			if u.rulesLinger {
				_ = u.version.invalidateForRules(deadline) // it is queued if Redis fails
			}
			return u.base.source.GiveWay(deadline, u.source) // refreshes that start later use the new loader
		})
	}
	for _, e := range c.removals {
		last := e.active()
		retired = append(retired, last)
		tasks = append(tasks, func() error {
			last.awaitRequests(requestDeadline)
			close(last.idle)
			<-c.readersIdle
			return e.Close(deadline)
		})
	}
	tasks = append(tasks, func() error {
		defer close(c.readersIdle)
		<-c.earlierReadersIdle
		for _, v := range retired {
			if len(v.inputs) > 0 {
				<-v.idle
			}
		}
		return nil
	})
	return wait.All(tasks, func(task func() error) error { return task() })
}

// awaitRequests refuses new requests and waits for those of v until ctx ends (rule 3). It also
// waits for the earlier versions, which may share its loader.
func (v *Version) awaitRequests(ctx context.Context) {
	_ = v.requests.Drain(ctx) // requests that are later than that may fail
	if v.predecessorIdle != nil {
		<-v.predecessorIdle
	}
}

// Close closes the cache, the loader and the counters of a removed entry that is no longer used.
// Its queued invalidations are retried in the background until ctx ends (rule 5).
func (e *entry) Close(ctx context.Context) (err error) {
	r, last := e.registry, e.active()
	var queue *spooled
	if last.Space != nil {
		last.leaveRules(ctx)
		var backlog cache.Backlog
		if backlog, err = last.Space.Retire(ctx); backlog.Len() > 0 {
			e.log.Warn("namespace closed with pending invalidations; still retrying", "pending", backlog.Len())
		}
		queue = e.saveFinalQueue(backlog)
	}
	err = errors.Join(err, last.source.GiveWay(ctx, nil))
	last.storage.Flush(ctx)
	e.meter.Close() // while the metrics still have the counts of the loaders
	e.account.Close()
	e.keyStats.Close()
	e.origins.Close()
	close(e.closed)
	r.background.Go(func() {
		defer r.removed.delete(e)
		if queue != nil {
			r.spool.deliver(ctx, queue)
		}
	})
	return err
}

// lock takes changeLock, unless ctx has ended or the registry is closed.
func (r *Registry) lock(ctx context.Context) error {
	select {
	case r.changeLock <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if r.closed {
		r.unlock()
		return errClosed
	}
	return nil
}

func (r *Registry) unlock() { <-r.changeLock }
