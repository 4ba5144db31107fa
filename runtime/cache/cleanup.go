package cache

import (
	"cmp"
	"context"
	"slices"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/internal/entryrules"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
)

// cleanupBatch is the number of entries whose witnesses are in memory at once.
const cleanupBatch = 64

// Eviction says how much of some keys' entries to remove, in bytes as a storage quota counts them.
// The zero value removes only the entries that can never be served again.
type Eviction struct {
	Free int64 // including those entries
	Keep int64 // the eviction stops early when no more than this is left in entries that could be served
}

// Freed is the result of an eviction.
type Freed struct {
	Entries int
	Bytes   int64
	// EvictedBytes is the part of Bytes that was in entries that could still be served.
	EvictedBytes int64
}

// Add adds other to f.
func (f *Freed) Add(other Freed) {
	f.Entries += other.Entries
	f.Bytes += other.Bytes
	f.EvictedBytes += other.EvictedBytes
}

// Evict frees space in L1 (I28). It removes those of the keys' entries that can never be served again:
// obsolete ones, and those past their grace period. If that is less than the goal, it also removes the
// entries with the largest product of age and size. Nothing is published, so copies in L2 last until
// their renewal fails. Evict does nothing in a store. Errors are those of Redis.
func (k *Keyspace) Evict(ctx context.Context, keys []string, goal Eviction) (Freed, error) {
	e := evictor{l1: k.l1, rules: k.cache.rules, verify: k.cache.verifier.Verify}
	return e.evict(ctx, keys, goal)
}

// EvictFrom is Keyspace.Evict for a namespace that need not be open. It cannot tell which entries are obsolete.
func EvictFrom(ctx context.Context, in *l1.Namespace, p policy.Policy, keys []string, goal Eviction) (Freed, error) {
	e := evictor{l1: in, rules: &entryrules.Rules{Policy: p.WithDefaults()}, verify: func(context.Context, []l1.Outcome) {}}
	return e.evict(ctx, keys, goal)
}

type evictor struct {
	l1     *l1.Namespace
	rules  *entryrules.Rules
	verify func(context.Context, []l1.Outcome) // marks the obsolete entries
}

// victim is an entry that may be removed.
type victim struct {
	l1.Discard
	gain int64   // the bytes that its removal frees
	rank float64 // the highest goes first
}

func (e evictor) evict(ctx context.Context, keys []string, goal Eviction) (freed Freed, _ error) {
	if e.rules.Policy.Type.Sole() {
		return freed, nil
	}
	var valid []victim
	var left int64
	for keys := range slices.Chunk(keys, cleanupBatch) {
		outlines, err := e.l1.Outlines(ctx, keys)
		if err != nil {
			return freed, err
		}
		// Checked as expired values, so that a renewed input does not count as a change.
		checks := make([]l1.Outcome, len(outlines))
		for i, o := range outlines {
			checks[i].Reading = l1.Reading{Kind: l1.Expired, Entry: o.Entry}
		}
		e.verify(ctx, checks)
		var dead []victim
		for i, o := range outlines {
			// An anchor is always obsolete for readers, but the entries of callers need it (I47).
			obsolete := checks[i].Reading.Kind == l1.Obsolete && !isAnchor(&o.Entry)
			if remainder, ok := e.rules.Remainder(&o, obsolete); ok {
				dead = append(dead, e.victimOf(&o, remainder))
				continue
			}
			left += o.Size
			if remainder, ok := e.rules.Evicted(&o); ok {
				valid = append(valid, e.victimOf(&o, remainder))
			}
		}
		cleaned, err := e.discard(ctx, dead)
		freed.Add(cleaned)
		if err != nil {
			return freed, err
		}
	}
	evicted, err := e.discard(ctx, chooseVictims(valid, min(goal.Free-freed.Bytes, left-goal.Keep)))
	evicted.EvictedBytes = evicted.Bytes
	freed.Add(evicted)
	return freed, err
}

// victimOf ranks by age times size, which needs no work on reads. An entry without a date counts as one TTL old.
func (e evictor) victimOf(o *l1.Outline, remainder entry.Entry) victim {
	age := max(o.Now-o.Entry.IssuedAt, 1)
	if o.Entry.IssuedAt == 0 {
		age = e.rules.Policy.TTL.Milliseconds()
	}
	gain := o.Gain(&remainder)
	return victim{Discard: o.Discard(remainder), gain: gain, rank: float64(age) * float64(gain)}
}

// chooseVictims returns the highest-ranking victims that together free the given bytes, or all.
func chooseVictims(victims []victim, bytes int64) []victim {
	slices.SortFunc(victims, func(a, b victim) int { return cmp.Compare(b.rank, a.rank) })
	for i, v := range victims {
		if bytes <= 0 {
			return victims[:i]
		}
		bytes -= v.gain
	}
	return victims
}

func (e evictor) discard(ctx context.Context, victims []victim) (freed Freed, _ error) {
	discards := make([]l1.Discard, len(victims))
	for i, v := range victims {
		discards[i] = v.Discard
	}
	done, err := e.l1.DiscardAll(ctx, discards)
	for _, i := range done {
		freed.Entries++
		freed.Bytes += victims[i].gain
	}
	return freed, err
}
