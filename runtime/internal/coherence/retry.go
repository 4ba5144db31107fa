package coherence

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/cocache/cocache/internal/invalidation"
	"github.com/cocache/cocache/internal/invalidator"
	"github.com/cocache/cocache/internal/regionlog"
	"github.com/cocache/cocache/runtime/channel"
	"github.com/cocache/cocache/runtime/frame"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/pending"
)

// retry is the backlog's attempt, made under the latest policy. After a success this
// instance drops what it loaded without L1 meanwhile.
func (n *Namespace) retry(ctx context.Context, failures []*pending.Failure) []error {
	if failures[0].WholeNamespace() {
		return []error{n.retryNamespace(ctx, failures[0])}
	}
	batches, indexes := map[invalidation.Kind]invalidation.Batch{}, map[invalidation.Kind][]int{}
	for i, f := range failures {
		in := invalidation.FromQueueKey(f.Key)
		batches[in.Kind], indexes[in.Kind] = append(batches[in.Kind], in), append(indexes[in.Kind], i)
	}
	errs := make([]error, len(failures))
	for _, kind := range slices.Sorted(maps.Keys(batches)) {
		var done invalidation.Batch
		for j, err := range n.retryBatch(ctx, batches[kind]) {
			i := indexes[kind][j]
			errs[i] = err
			if err == nil {
				n.Pending.Settle(failures[i])
				done = append(done, batches[kind][j])
			}
		}
		if kind != kindRecord {
			n.invalidateLocal(done.FrameKeys())
		}
	}
	return errs
}

// retryBatch sends queued invalidations or records, and returns one error for each.
func (n *Namespace) retryBatch(ctx context.Context, b invalidation.Batch) []error {
	if b.Kind() == kindRecord {
		return slices.Repeat([]error{n.loggingAgain(b.Names()).send(ctx)}, len(b))
	}
	errs := n.resend(ctx, b, n.rules.Load().Remains())
	if b.Kind() == invalidation.KindPrefix {
		n.Prefixes.Changed() // before reads return to L1
	}
	return errs
}

// retryNamespace invalidates every key of a dirty namespace. It queues nothing: after a
// failure the scan is repeated.
func (n *Namespace) retryNamespace(ctx context.Context, marker *pending.Failure) error {
	err := n.L1.EachKey(ctx, func(keys []string) error {
		var set invalidation.Set
		for _, key := range keys {
			set.Add(invalidation.Invalidation{Kind: invalidation.KindKey, Name: key})
		}
		for _, batch := range set.Batches(frame.MaxKeys) {
			if err := cmp.Or(n.resend(ctx, batch, n.floorsOnly())...); err != nil {
				return err
			}
		}
		return nil
	})
	if err == nil { // other instances may hold entries that Redis no longer had
		err = n.L1.TellReset(ctx)
	}
	if err == nil { // the queue or Redis may have lost records of the region log too
		err = n.Logging(regionlog.Change{Kind: invalidation.KindEverything}).send(ctx)
	}
	if err != nil {
		return err
	}
	n.Pending.ClearDirty(marker)
	n.Reset(channel.Manual)
	if n.lostWrites.Swap(false) {
		n.Log.Info("invalidated the whole namespace because Redis may have lost invalidations")
	} else {
		n.Log.Warn("invalidated the whole namespace because its retry queue had overflowed", "limit", pending.MaxKeys)
	}
	return nil
}

// floorsOnly is for values that may have been invalidated long ago, and so must leave no stale copy.
func (n *Namespace) floorsOnly() l1.Remains {
	return l1.Remains{TombstoneTTL: n.rules.Load().Remains().TombstoneTTL}
}

// resend sends invalidations that have failed or were lost, records the outcomes, and returns one
// error for each.
func (n *Namespace) resend(ctx context.Context, b invalidation.Batch, remains l1.Remains) []error {
	to := invalidator.Namespace{Keys: n.L1, Tags: n.TagL1, Remains: remains}
	to.Floors, _ = n.L1.(invalidator.Floors)
	to.Prefixes, _ = n.L1.(invalidator.Prefixes)
	errs, keys := to.Send(ctx, b), b.FrameKeys()
	for i, err := range errs {
		if l1.Away(err) { // nothing was sent
			continue
		}
		n.OnRetry(b.Kind(), err)
		n.noteIfUnconfirmed(keys[i], err)
		if err == nil {
			n.Counts.Sent.Add(1)
			n.noteWriteTime(keys[i])
		}
	}
	return errs
}
