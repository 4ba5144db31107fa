package registry

// This file invalidates a namespace with an http loader when the rules of its routes change.
//
// An invalidation under one set of rules misses the entries of another, which have other keys or
// tags. Those entries must be gone before their rules return. Redis therefore records the rules that
// an instance last began to use, which covers restarts and namespaces that were closed meanwhile.
//
//   - An instance that begins to use other rules than the recorded ones invalidates, and records its own.
//   - An instance that stops using rules invalidates if it continues with other ones, or if other ones
//     are recorded. The last instance to change thus removes what was missed while instances differed.

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cocache/cocache/host/internal/records"
	"github.com/cocache/cocache/internal/httploader"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/cache"
)

var (
	getRouteRules = records.Getter("route-rules-get")
	setRouteRules = records.Setter("route-rules-set", 0)

	errInvalidationQueued = errors.New("the invalidation has not reached Redis")
)

// rulesOf returns what Redis records for the routes of an http loader, which may be nil.
func rulesOf(routes httploader.Routes) string {
	var digest string
	if routes != nil {
		digest = routes.Digest()
	}
	return cmp.Or(digest, "none")
}

// beginRules precedes step 4.
func (c *change) beginRules(ctx context.Context) {
	beginning := slices.DeleteFunc(slices.Clone(c.updates), func(u *update) bool {
		return u.version.routeRules == "" || u.base != nil && !u.changesRules()
	})
	_ = wait.All(beginning, func(u *update) error {
		u.rulesUnrecorded = u.version.recordRules(ctx) != nil
		return nil
	})
}

// endRules follows step 4.
func (c *change) endRules(ctx context.Context) {
	var ending []*update
	for _, u := range c.updates {
		if u.rulesUnrecorded {
			c.registry.background.Go(u.entry.retryRecordRules)
		}
		if u.changesRules() && u.base.routeRules != "" {
			u.rulesLinger = u.base.requests.Busy()
			ending = append(ending, u)
		}
	}
	_ = wait.All(ending, func(u *update) error {
		_ = u.version.invalidateForRules(ctx) // it is queued if Redis fails
		return nil
	})
}

func (u *update) changesRules() bool {
	return u.base != nil && u.base.routeRules != u.version.routeRules
}

// recordRules makes the version's rules the recorded ones. A missing record invalidates nothing, or
// every new namespace and every new region would.
func (v *Version) recordRules(ctx context.Context) error {
	redis, key := v.entry.registry.opts.Redis, records.RouteRules.Key(v.entry.name)
	recorded, err := getRouteRules(ctx, redis, key)
	if err != nil || recorded == v.routeRules {
		return err
	}
	if recorded != "" {
		v.entry.log.Info("the rules of the namespace's routes have changed; invalidating it")
		err = v.invalidateForRules(ctx)
	}
	if err != nil {
		return err
	}
	return setRouteRules(ctx, redis, key, v.routeRules)
}

// retryRecordRules repeats recordRules for the active version, until that succeeds or the entry is closed.
func (e *entry) retryRecordRules() {
	for ctx := e.registry.deadline; ; {
		select {
		case <-time.After(retryDelay):
		case <-e.closed:
			return
		}
		v, ok := e.acquire()
		if !ok {
			return
		}
		done := v.routeRules == "" || v.recordRules(ctx) == nil
		v.requests.Leave()
		if done {
			return
		}
	}
}

// leaveRules is for the last version of an entry, after its requests have ended.
func (v *Version) leaveRules(ctx context.Context) {
	if v.routeRules == "" {
		return
	}
	recorded, err := getRouteRules(ctx, v.entry.registry.opts.Redis, records.RouteRules.Key(v.entry.name))
	if err == nil && recorded != "" && recorded != v.routeRules {
		_ = v.invalidateForRules(ctx) // it is queued if Redis fails
	}
}

// invalidateForRules invalidates the namespace in all regions.
func (v *Version) invalidateForRules(ctx context.Context) error {
	outcome := v.Space.(*cache.Cache).InvalidateNamespace(ctx)
	if outcome.Queued {
		return errInvalidationQueued
	}
	return outcome.Err
}
