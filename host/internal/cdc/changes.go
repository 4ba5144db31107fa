package cdc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/cocache/cocache/runtime/cache"
)

const (
	// maxTargets and maxTargetBytes bound the keys, tags and prefixes that are collected for one
	// namespace. Beyond either, the namespace is swept.
	maxTargets     = 50_000
	maxTargetBytes = 4 << 20
	// batchSize is the number of targets in one call to a cache.
	batchSize = 512
	// maxPrefixBytes is the length to which a prefix is cut. Otherwise one long value in a row would
	// give an invalid prefix, and so cause a sweep.
	maxPrefixBytes = 256
)

// target is a key, a tag or a prefix.
type target struct {
	name string
	kind Kind
}

func newTarget(kind Kind, name string) target {
	if kind == Prefix && len(name) > maxPrefixBytes {
		name = strings.Clone(name[:maxPrefixBytes])
	}
	return target{name, kind}
}

// invalidations are those of one namespace.
type invalidations struct {
	targets map[target]struct{}
	bytes   int
	sweep   string // why the whole namespace is invalidated; empty if only the targets are
}

// changes are invalidations by namespace.
type changes map[string]*invalidations

var tooMany = fmt.Sprintf("more than %d keys, tags and prefixes, or %d MiB of them, changed at once", maxTargets, maxTargetBytes>>20)

func (c changes) add(namespace string, t target) {
	in := c[namespace]
	if in == nil {
		in = &invalidations{targets: map[target]struct{}{}}
		c[namespace] = in
	}
	if _, known := in.targets[t]; known || in.sweep != "" {
		return
	}
	in.targets[t] = struct{}{}
	if in.bytes += len(t.name); len(in.targets) > maxTargets || in.bytes > maxTargetBytes {
		c.sweep(namespace, tooMany)
	}
}

func (c changes) sweep(namespace, reason string) { c[namespace] = &invalidations{sweep: reason} }

func (c changes) sweepAll(namespaces []string, reason string) {
	for _, namespace := range namespaces {
		c.sweep(namespace, reason)
	}
}

func (c changes) merge(other changes) {
	for namespace, in := range other {
		if in.sweep != "" {
			c.sweep(namespace, in.sweep)
		}
		for t := range in.targets {
			c.add(namespace, t)
		}
	}
}

// size estimates the memory in use, in bytes.
func (c changes) size() (bytes int) {
	const perNamespace, perTarget = 512, 64
	for _, in := range c {
		bytes += perNamespace + in.bytes + perTarget*len(in.targets)
	}
	return bytes
}

// invalidate returns nil only if Redis has applied all changes. Sweeps run concurrently, so that
// they share their scans of Redis.
func (c *Consumer) invalidate(ctx context.Context, all changes) error {
	namespaces := slices.Sorted(maps.Keys(all))
	errs := make([]error, len(namespaces))
	var sweeps sync.WaitGroup
	for i, namespace := range namespaces {
		apply := func() {
			if err := c.caches(namespace, func(to Cache) error { return c.invalidateIn(ctx, to, namespace, all[namespace]) }); err != nil {
				errs[i] = fmt.Errorf("invalidate in namespace %s: %w", namespace, err)
			}
		}
		if all[namespace].sweep != "" {
			sweeps.Go(apply)
		} else if apply(); errs[i] != nil {
			break
		}
	}
	sweeps.Wait()
	return cmp.Or(errs...)
}

func (c *Consumer) invalidateIn(ctx context.Context, to Cache, namespace string, in *invalidations) error {
	if in.sweep != "" {
		return c.invalidateNamespace(ctx, to, namespace, in.sweep)
	}
	names := map[Kind][]string{}
	for t := range in.targets {
		names[t.kind] = append(names[t.kind], t.name)
	}
	if err := inBatches(ctx, Key, names[Key], to.InvalidateAll); err != nil {
		return err
	}
	c.keys.Add(uint64(len(names[Key])))
	if err := inBatches(ctx, Tag, names[Tag], to.InvalidateTags); err != nil {
		return err
	}
	c.tags.Add(uint64(len(names[Tag])))
	err := inBatches(ctx, Prefix, names[Prefix], to.InvalidatePrefixes)
	if errors.As(err, new(*cache.InvalidError)) {
		return c.invalidateNamespace(ctx, to, namespace, "a changed row has an empty or invalid prefix")
	}
	if err == nil {
		c.prefixes.Add(uint64(len(names[Prefix])))
	}
	return err
}

func (c *Consumer) invalidateNamespace(ctx context.Context, to Cache, namespace, reason string) error {
	entries, err := to.InvalidateEverything(ctx)
	if err != nil {
		return err
	}
	c.sweeps.Add(1)
	c.boundedLog.Info("invalidated the whole namespace", "namespace", namespace, "entries", entries, "reason", reason)
	return nil
}

// errQueued is a failure, because the cache's retry queue does not survive a crash.
var errQueued = errors.New("the invalidation did not reach Redis")

func inBatches(ctx context.Context, kind Kind, names []string, invalidate func(context.Context, []string) []cache.Invalidation) error {
	for batch := range slices.Chunk(names, batchSize) {
		for _, outcome := range invalidate(ctx, batch) {
			if outcome.Queued {
				return errQueued
			}
			// No entry can have an invalid key or tag, such as one that is too long.
			// An invalid prefix, such as the empty one, can match entries.
			if outcome.Err != nil && (kind == Prefix || !errors.As(outcome.Err, new(*cache.InvalidError))) {
				return outcome.Err
			}
		}
	}
	return nil
}
