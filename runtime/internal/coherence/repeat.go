package coherence

import (
	"context"
	"slices"
	"time"

	"github.com/cocache/cocache/internal/invalidation"
	"github.com/cocache/cocache/runtime/channel"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/frame"
	"github.com/cocache/cocache/runtime/internal/failover"
	"github.com/cocache/cocache/runtime/internal/witness"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/l2"
)

// repeatingL1 is an L1 that remembers its writes, so that they can be repeated after a failover.
type repeatingL1 interface {
	RecentWrites() *failover.Log
	CheckWitnesses(ctx context.Context, witnesses []entry.Witness) []error
	DropIfNewer(ctx context.Context, key string, version uint64, remains l1.Remains) (existed bool, current uint64, err error)
}

// recentWrites returns nil where nothing is repeated. That includes stores: a deletion could
// destroy the only copy of a later value.
func (n *Namespace) recentWrites() *failover.Log {
	if in, ok := n.L1.(repeatingL1); ok && n.TagL1 != nil && !n.Policy().Type.Sole() {
		return in.RecentWrites()
	}
	return nil
}

// Reloaded remembers a forced reload, which invalidates the previous value as a put does. Its fill
// was not sent before the given time.
func (n *Namespace) Reloaded(key string, writeID entry.Token, sent l2.Instant) {
	n.recentWrites().Add(time.Now().Add(-n.L2.Now().Sub(sent)), failover.Write{Kind: failover.Put, Key: key, ID: writeID})
}

// repeat implements failover.Repeater (I27). What Redis does not accept joins the retry queue
// (I13). The queue has no versions, so floors are also returned for another attempt.
func (n *Namespace) repeat(ctx context.Context, writes []failover.Write, sweep bool) (again []failover.Write) {
	if sweep {
		n.lostWrites.Store(true)
		n.Retrier.AddNamespace()
		n.Reset(channel.Manual) // after queueing, like the second bump of a write
	}
	in, remains := n.L1.(repeatingL1), n.floorsOnly()
	for batch := range slices.Chunk(writes, frame.MaxKeys) {
		var keys, tags, tagKeys, queuedTags, records []string
		var puts []entry.Witness
		var prefixes []invalidation.Prefix
		for _, w := range batch {
			switch w.Kind {
			case failover.Tag:
				tags, tagKeys, queuedTags = append(tags, w.Key), append(tagKeys, l1.TagFrameKey(w.Key)), append(queuedTags, witness.QueueKey(w.Key))
			case failover.Put:
				puts = append(puts, entry.Witness{Namespace: n.TagL1.Name(), Name: w.Key, ID: string(w.ID[:])})
			case failover.Floor:
				n.sendAgain(Key, []string{w.Key}, []string{w.Key}, func() []error {
					_, _, err := in.DropIfNewer(ctx, w.Key, w.Version, remains)
					if err != nil {
						again = append(again, w)
					}
					return []error{err}
				})
			case failover.Prefix:
				prefixes = append(prefixes, invalidation.ParsePrefix(w.Key))
			case failover.Note:
				records = append(records, w.Key)
			default:
				keys = append(keys, w.Key)
			}
		}
		for i, err := range in.CheckWitnesses(ctx, puts) {
			if err != nil {
				keys = append(keys, puts[i].Name)
			}
		}
		n.sendAgain(Tag, tagKeys, queuedTags, func() []error { return n.TagL1.InvalidateTags(ctx, tags) })
		n.sendAgain(Key, keys, keys, func() []error { return n.L1.Invalidate(ctx, keys, remains) })
		prefixes = invalidation.Merge(prefixes)
		prefixKeys, queuedPrefixes := PrefixKeys(prefixes)
		n.sendAgain(Prefix, prefixKeys, queuedPrefixes, func() []error { return n.SendPrefixes(ctx, prefixes) })
		_, _ = n.loggingAgain(records).Commit(ctx) // it queues what fails
	}
	return again
}

// sendAgain sends invalidations, and queues those that fail. The two lists name
// them as frames and as the queue do.
func (n *Namespace) sendAgain(target Target, frameKeys, queueKeys []string, send func() []error) {
	if len(frameKeys) == 0 {
		return
	}
	n.Write(frameKeys, func() []error {
		errs := n.resent(target, frameKeys, send())
		for i, err := range errs {
			if err != nil {
				n.Retrier.Add(queueKeys[i])
			}
		}
		return errs
	})
}
