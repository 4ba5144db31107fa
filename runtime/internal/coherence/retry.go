package coherence

import (
	"cmp"
	"context"
	"slices"

	"github.com/cocache/cocache/internal/invalidation"
	"github.com/cocache/cocache/internal/regionlog"
	"github.com/cocache/cocache/runtime/channel"
	"github.com/cocache/cocache/runtime/frame"
	"github.com/cocache/cocache/runtime/internal/witness"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/pending"
)

// retry is the backlog's attempt, made under the latest policy. After a success this
// instance drops what it loaded without L1 meanwhile.
func (n *Namespace) retry(ctx context.Context, failures []*pending.Failure) []error {
	if failures[0].WholeNamespace() {
		return []error{n.retryNamespace(ctx, failures[0])}
	}
	var keys, tags, tagKeys []string
	var prefixes []invalidation.Prefix
	var keysAt, tagsAt, prefixesAt []int
	for i, f := range failures {
		if tag, ok := witness.QueuedTag(f.Key); ok {
			tags, tagKeys, tagsAt = append(tags, tag), append(tagKeys, l1.TagFrameKey(tag)), append(tagsAt, i)
		} else if prefix, ok := invalidation.QueuedPrefix(f.Key); ok {
			prefixes, prefixesAt = append(prefixes, prefix), append(prefixesAt, i)
		} else if !isRecord(f) {
			keys, keysAt = append(keys, f.Key), append(keysAt, i)
		}
	}
	errs := make([]error, len(failures))
	settle := func(keys []string, at []int, results []error) {
		for j, err := range results {
			if errs[at[j]] = err; err == nil {
				n.Pending.Settle(failures[at[j]])
				n.L2.Invalidate(keys[j])
			}
		}
	}
	if len(keys) > 0 {
		settle(keys, keysAt, n.resend(ctx, keys, n.rules.Load().Remains()))
	}
	if len(tags) > 0 {
		settle(tagKeys, tagsAt, n.resent(Tag, tagKeys, n.TagL1.InvalidateTags(ctx, tags)))
	}
	if len(prefixes) > 0 {
		frameKeys, _ := PrefixKeys(prefixes)
		results := n.resent(Prefix, frameKeys, n.SendPrefixes(ctx, prefixes))
		n.Prefixes.Changed() // before reads return to L1
		settle(frameKeys, prefixesAt, results)
		if results[0] == nil {
			n.dropPrefixes(prefixes)
		}
	}
	n.retryRecords(ctx, failures, errs)
	return errs
}

// retryNamespace invalidates every key of a dirty namespace. It queues nothing: after a
// failure the scan is repeated.
func (n *Namespace) retryNamespace(ctx context.Context, marker *pending.Failure) error {
	err := n.L1.EachKey(ctx, func(keys []string) error {
		for batch := range slices.Chunk(keys, frame.MaxKeys) {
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
		err = n.Logging(regionlog.Change{Kind: regionlog.Everything}).send(ctx)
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

// resend invalidates keys in L1 and returns one error per key.
func (n *Namespace) resend(ctx context.Context, keys []string, remains l1.Remains) []error {
	return n.resent(Key, keys, n.L1.Invalidate(ctx, keys, remains))
}

// floorsOnly is for values that may have been invalidated long ago, and so must leave no stale copy.
func (n *Namespace) floorsOnly() l1.Remains {
	return l1.Remains{TombstoneTTL: n.rules.Load().Remains().TombstoneTTL}
}

// resent records the outcome of a retry, and returns errs.
func (n *Namespace) resent(target Target, keys []string, errs []error) []error {
	for i, err := range errs {
		if l1.Away(err) { // nothing was sent
			continue
		}
		n.OnRetry(target, err)
		n.noteIfUnconfirmed(keys[i], err)
		if err == nil {
			n.Counts.Sent.Add(1)
			n.noteWriteTime(keys[i])
		}
	}
	return errs
}
