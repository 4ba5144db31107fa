package registry

// This file decides which namespaces of one tenant are open. The tenant has a Registry of its own,
// which has exactly those. Opening, changing and closing are therefore ordinary
// changes, which keep the five rules and share no lock with another tenant or with a reload.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/tenants/catalog"
	"github.com/cocache/cocache/internal/wait"
)

const (
	// idleChecks is how often per idle timeout a tenant looks for unused namespaces.
	idleChecks = 4
	// useResolution is the precision of the time of a namespace's last use.
	useResolution = 10 * time.Millisecond
	// retryDelay is how long the catalog's error is repeated before the catalog is asked again.
	retryDelay = time.Second
)

var errTenantClosed = errors.New("the tenant has closed")

// openTenant is a tenant from its first use until its last namespace is closed. One goroutine
// makes all of its decisions.
type openTenant struct {
	name     string
	service  *Registry
	registry *Registry

	tasks   chan func(context.Context)
	changed chan struct{} // wakes the goroutine after revision has grown
	evicted chan struct{} // wakes it after an entry was marked by evictor.evict
	done    chan struct{} // closed when it accepts no more tasks

	revision  atomic.Uint64 // counts changes of the definition and reloads
	published atomic.Uint64 // the revision that the open namespaces have
	byLocal   sync.Map      // *entry by local name; written by the goroutine before it publishes a revision

	generations atomic.Pointer[map[string]int64] // see catalog.Tenant; set before a namespace is opened

	// The rest belongs to the goroutine.
	opened      int    // the size of byLocal
	enforced    string // the grants of the open namespaces
	applied     uint64 // the revision that the fields below are from
	defined     definitions
	offline     map[string]error // the namespaces whose definitions are no longer valid
	id          string
	grants      string // see catalog.Tenant
	idleTimeout time.Duration
	err         error // why there is no definition
	failedAt    time.Time
}

func (r *Registry) newOpenTenant(name string) *openTenant {
	name = strings.Clone(name) // it may be part of a large request
	t := &openTenant{name: name, service: r, registry: newRegistry(r.deadline, r.View().Config, r.opts), idleTimeout: defaultIdleTimeout,
		tasks: make(chan func(context.Context)), changed: make(chan struct{}, 1), evicted: make(chan struct{}, 1), done: make(chan struct{})}
	t.registry.changes, t.registry.removed.deleted = r.changes, make(chan struct{}, 1)
	t.registry.onDemand, t.registry.opts.Catalog = true, nil
	t.registry.owner = t
	t.registry.spool = r.spool
	// An entry in Redis may depend on a namespace that is no longer an input, and so is not kept open.
	t.registry.group.RequireOpenInputs()
	t.revision.Store(1)
	return t
}

// current returns a namespace if it is open under the latest definition, or else nil.
func (t *openTenant) current(name nsname.Name) *entry {
	if t.isBehind() {
		return nil
	}
	if e := t.find(name.Local); e != nil && !e.isRemoved() && (name.ID == "" || name.ID == e.id.ID) {
		return e
	}
	return nil
}

// outdate makes requests wait until the definition has been read again.
func (t *openTenant) outdate() {
	t.revision.Add(1)
	wait.Notify(t.changed)
}

// do runs task on the tenant's goroutine. Unless it returns nil, the task may still be running.
func (t *openTenant) do(ctx context.Context, task func(context.Context)) error {
	finished := make(chan struct{})
	select {
	case t.tasks <- func(ctx context.Context) { defer close(finished); task(ctx) }:
	case <-t.done:
		return errTenantClosed
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	select {
	case <-finished:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// run is the tenant's goroutine. It ends with ctx, or when nothing is open and no removed namespace
// has queued invalidations, which a reopened one must inherit (rule 5).
func (t *openTenant) run(ctx context.Context) error {
	for checked := time.Now(); ctx.Err() == nil; {
		select {
		case task := <-t.tasks:
			task(ctx)
			if !errors.Is(t.err, catalog.ErrNoTenant) {
				continue // also without namespaces, so that a refusal does not read the definition each time
			}
		case <-t.changed:
			t.update(ctx)
		case <-t.evicted:
			t.closeUnless(ctx, (*entry).survivesEviction)
		case <-t.registry.removed.deleted:
		case <-time.After(time.Until(checked.Add(t.idleTimeout / idleChecks))):
			t.closeUnless(ctx, t.usedRecently)
			checked = time.Now()
		case <-ctx.Done():
		}
		if t.opened == 0 && len(t.registry.removed.all()) == 0 {
			break
		}
	}
	t.service.opts.Catalog.Release(t.name)
	t.service.tenants.byName.Delete(t.name)
	close(t.done)
	return t.registry.Close()
}

// find returns nil unless the namespace is open.
func (t *openTenant) find(local string) *entry {
	found, _ := t.byLocal.Load(local)
	e, _ := found.(*entry)
	return e
}

// entries yields the open namespaces with their local names.
func (t *openTenant) entries() iter.Seq2[string, *entry] {
	return func(yield func(string, *entry) bool) {
		t.byLocal.Range(func(local, e any) bool { return yield(local.(string), e.(*entry)) })
	}
}

// open returns a namespace. If that is closed, it is opened together with its inputs.
func (t *openTenant) open(ctx context.Context, name nsname.Name) (*entry, error) {
	t.update(ctx)
	if t.err != nil && !errors.Is(t.err, catalog.ErrNoTenant) {
		return nil, t.err
	}
	if err := t.offline[name.Local]; err != nil && (name.ID == "" || name.ID == t.id) {
		return nil, err
	}
	if _, ok := t.defined[name.Local]; !ok || name.ID != "" && name.ID != t.id {
		return nil, errNoNamespace
	}
	if t.find(name.Local) == nil { // the others are not looked at, or each opening would take longer than the last
		if err := t.apply(ctx, []string{name.Local}, t.registry.planUpdates); err != nil {
			return nil, err
		}
	}
	return t.find(name.Local), nil
}

// update reads the definition if it may have changed, and applies it to the open namespaces. It
// opens nothing: a namespace that cannot be replaced in place is closed until its next use.
func (t *openTenant) update(ctx context.Context) {
	revision := t.revision.Load() // before the catalog is asked, so that a later change is not missed
	if revision == t.applied && (t.err == nil || time.Since(t.failedAt) < retryDelay) {
		return
	}
	t.applied = revision
	t.readDefinition()
	var kept []string
	for name := range t.entries() {
		if t.canReplace(name) {
			kept = append(kept, name)
		}
	}
	if err := t.keepOpen(ctx, kept); err != nil && ctx.Err() == nil {
		t.service.opts.Log.Warn("failed to change a tenant's namespaces; closing them", "tenant", t.name, "error", err)
		_ = t.keepOpen(ctx, nil) // fails only during the shutdown
	}
}

func (t *openTenant) readDefinition() {
	definition, err := t.service.opts.Catalog.Tenant(t.service.View().Config, t.name)
	if t.id != "" && (errors.Is(err, catalog.ErrNoTenant) || err == nil && definition.ID != t.id) {
		t.service.opts.Usage.Forget(t.name, t.id)
		t.id = ""
	}
	if err != nil {
		if !errors.Is(err, catalog.ErrNoTenant) && (t.err == nil || t.err.Error() != err.Error()) {
			t.service.opts.Log.Warn("cannot use a tenant's definition", "tenant", t.name, "error", err)
		}
		t.defined, t.offline, t.err, t.failedAt = nil, nil, err, time.Now()
		return
	}
	for name, err := range definition.Offline {
		if t.offline[name] == nil {
			t.service.opts.Log.Warn("cannot use a tenant's definition", "tenant", t.name, "error", err)
		}
	}
	t.defined, t.offline, t.id, t.err = definitionsOf(definition, t.name), definition.Offline, definition.ID, nil
	t.grants = definition.Grants
	t.generations.Store(&definition.Generations)
	t.idleTimeout = cmp.Or(definition.IdleTimeout, defaultIdleTimeout)
	var limited []string
	for _, ns := range definition.Namespaces {
		if ns.RateLimit.PerSecond != 0 {
			limited = append(limited, ns.Name)
		}
	}
	t.service.opts.Accounts.Of(t.name).AssignRateLimits(limited)
}

// canReplace reports whether a namespace and all of its inputs are open, and still have the same
// storage name, type and codec.
func (t *openTenant) canReplace(name string) bool {
	needed, ok := t.defined.withInputs(name)
	for local, ns := range needed {
		if e := t.find(local); e == nil || e.name != ns.Name || e.kind != ns.Policy.Type || e.codec != ns.Policy.Codec {
			return false
		}
	}
	return ok
}

// usedRecently reports whether a namespace was used within the idle timeout.
func (t *openTenant) usedRecently(e *entry) bool {
	if e.inUse() {
		e.markUsed()
	}
	return e.idleTime() < t.idleTimeout
}

// closeUnless closes the namespaces that keep does not select, and that no selected one reads.
func (t *openTenant) closeUnless(ctx context.Context, keep func(*entry) bool) {
	var kept []string
	for name, e := range t.entries() {
		if keep(e) {
			kept = append(kept, name)
		}
	}
	if len(kept) < t.opened {
		_ = t.keepOpen(ctx, kept) // a change that only removes fails only during the shutdown
	}
}

// keepOpen makes the named namespaces and their inputs the open ones, under the latest definition.
func (t *openTenant) keepOpen(ctx context.Context, names []string) error {
	if err := t.apply(ctx, names, t.registry.plan); err != nil {
		return err
	}
	for local, e := range t.entries() {
		if e.isRemoved() {
			t.byLocal.Delete(local)
			t.countOpened(-1)
		} else if t.enforced != t.grants {
			_ = e.active().source.EnforceGrants() // the loader gets no more calls, even if closing it fails
		}
	}
	t.enforced = t.grants
	t.published.Store(t.applied)
	return nil
}

func (t *openTenant) countOpened(delta int) {
	t.opened += delta
	t.service.tenants.open.Add(int64(delta))
}

// apply makes the change that plan returns for the named namespaces and their inputs. An input must
// be open for its dependents to notice that a deployment has invalidated it (I24).
func (t *openTenant) apply(ctx context.Context, names []string, plan func(context.Context, *config.Config) *change) error {
	wanted, ok := t.defined.withInputs(names...)
	if !ok {
		return fmt.Errorf("a namespace of tenant %s reads one that the tenant does not have", t.name)
	}
	cfg := withoutNamespaces(t.service.View().Config)
	cfg.Namespaces = slices.Collect(maps.Values(wanted))
	if opened := t.service.opts.TenantOpened; opened != nil {
		for _, ns := range cfg.Namespaces {
			opened(ns)
		}
	}
	if err := t.registry.apply(ctx, cfg, plan); err != nil {
		return err
	}
	for local, ns := range wanted {
		if _, wasOpen := t.byLocal.Swap(local, t.registry.find(ns.Name)); !wasOpen {
			t.countOpened(1)
		}
	}
	return nil
}

// markUsed records a use. It rarely writes, so that concurrent hits do not contend.
func (e *entry) markUsed() {
	if age := int64(time.Since(e.openedAt)); age-e.usedAfter.Load() >= int64(useResolution) {
		e.usedAfter.Store(age)
	}
}

// idleTime returns the time since the last use, or since the opening if there was none.
func (e *entry) idleTime() time.Duration {
	return time.Since(e.openedAt) - time.Duration(e.usedAfter.Load())
}

// inUse reports whether the entry has running requests, or remembers writes that it must repeat if
// Redis loses them (I27).
func (e *entry) inUse() bool {
	return e.active().requests.Busy() || e.l1 != nil && !e.l1.RecentWrites().Empty()
}
