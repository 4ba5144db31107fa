package registry

// This file follows a new loader from its check until it has taken over.

import (
	"context"
	"errors"
	"fmt"
	"reflect"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/namespaces/loading"
	"github.com/cocache/cocache/host/internal/tenants/catalog"
)

// CheckTenant opens the loaders in which a definition differs from the current one, and closes them again.
// Those include deployed code. If one cannot run, the error is a *loading.Error. dryRun is that of trial.Check.
func (r *Registry) CheckTenant(ctx context.Context, name string, t *catalog.Tenant, dryRun bool) error {
	cfg := r.View().Config
	var before definitions
	if current, err := r.opts.Catalog.Peek(cfg, name); err == nil {
		before = definitionsOf(current, name)
	}
	after := definitionsOf(t, name)
	var changed []config.Namespace
	for _, local := range t.Namespaces {
		old, ns := before[local.Name], after[local.Name]
		if ns.Code() == nil || old.Code() != nil && startsAlike(old, ns) {
			continue
		}
		if ns.Code().Engine != "" {
			changed = append(changed, ns)
		}
		deployed, err := r.withLiveCode(ctx, cfg, ns)
		if err != nil {
			return fmt.Errorf("%w: %w", catalog.ErrUnavailable, err)
		}
		if deployed.Code().Uploaded {
			changed = append(changed, deployed)
		}
	}
	err := r.opts.Loaders.CheckAll(ctx, changed, cfg.Deploy, dryRun)
	if errors.Is(err, loading.ErrCodeUnreadable) {
		return fmt.Errorf("%w: %w", catalog.ErrUnavailable, err)
	}
	return err
}

// startsAlike reports whether one loader starts if the other does. The values of the secrets that only
// requests use do not matter for that, so their rotation compiles nothing.
func startsAlike(a, b config.Namespace) bool {
	specA, specB := loading.Spec(a), loading.Spec(b)
	specA.Secrets, specB.Secrets = nil, nil
	return a.Deployable() == b.Deployable() && reflect.DeepEqual(specA, specB)
}

// withLiveCode returns ns with its deployed code, if it has any. The namespace may be closed. The code is read only
// when its check has a compiler, because any number of checks can wait for one.
func (r *Registry) withLiveCode(ctx context.Context, cfg *config.Config, ns config.Namespace) (config.Namespace, error) {
	if !ns.Deployable() {
		return ns, nil
	}
	history, err := r.opts.Deployments.ReadCopy(ctx, cfg.Deploy, ns.Name)
	live := history.Live()
	if err != nil || live.SHA256 == "" {
		return ns, err
	}
	ns.Loader = ns.Loader.WithStoredCode(live.Engine, live.SHA256, func(ctx context.Context) ([]byte, error) {
		switch code, err := r.opts.Deployments.Artifact(ctx, cfg.Deploy, ns.Name, live); {
		case err != nil:
			return nil, fmt.Errorf("%w: %w", loading.ErrCodeUnreadable, err)
		case code == nil:
			return nil, loading.ErrCodeLost
		default:
			return code, nil
		}
	})
	ns.Loader.Version = live.Version
	return ns, nil
}

// loaderIsCurrent implements cache.Options.LoaderIsCurrent. It follows a change on its way from Redis to
// the loader. In any other order, a change could pass between two checks.
func (v *Version) loaderIsCurrent(ctx context.Context, leased bool) bool {
	if v.source.UsesFallback(ctx) { // first, because it may wait
		return false
	}
	e := v.entry
	owner, follower := e.registry.owner, e.follower.Load()
	// A cache must outlive the shard of a cluster that has the records. Nobody can change them while it is down.
	if leased && !e.confirmRecords(ctx) && !e.registry.opts.Redis.Cluster() {
		return false
	}
	if owner != nil && owner.isBehind() || follower != nil && follower.Behind() {
		return false
	}
	return e.latest().source == v.source && !e.isRemoved()
}

// confirmRecords reports whether the instance knows the acknowledged changes of the namespace's loader.
func (e *entry) confirmRecords(ctx context.Context) bool {
	if owner := e.registry.owner; owner != nil && !owner.service.opts.Catalog.Confirm(ctx) {
		return false
	}
	follower := e.follower.Load()
	return follower == nil || follower.Confirm(ctx)
}

// isBehind reports whether the tenant has a change that its open namespaces lack.
func (t *openTenant) isBehind() bool { return t.published.Load() != t.revision.Load() }

// UnstartedLoaders returns the tenants of which this instance does not run the latest loaders. Each has
// the error of a loader that cannot start, or nil while it is still being changed.
func (r *Registry) UnstartedLoaders() map[string]error {
	unstarted := map[string]error{}
	for t := range r.tenants.all() {
		if pending, err := t.startState(); pending || err != nil {
			unstarted[t.name] = err
		}
	}
	return unstarted
}

// startState returns the error of the first namespace, in the order of their names, whose loader cannot start.
func (t *openTenant) startState() (pending bool, failure error) {
	isBehind, failed := t.isBehind(), ""
	for name, e := range t.entries() {
		if isBehind {
			return true, nil
		}
		takingOver, err := e.active().source.StartState()
		pending = pending || takingOver
		if err != nil && (failure == nil || name < failed) {
			failed = name
			failure = fmt.Errorf("namespace %s: %w", name, err)
		}
	}
	return pending, failure
}
