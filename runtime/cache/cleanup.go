package cache

import (
	"context"
	"slices"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
)

// cleanupBatch is the number of entries whose witnesses are in memory at once.
const cleanupBatch = 64

// CleanUp frees the space of those keys whose entries can never be served again (I28): obsolete
// ones, and those past their grace period. It returns how many it freed, and does nothing in a
// store. Errors are those of Redis.
func (k *Keyspace) CleanUp(ctx context.Context, keys []string) (freed int, err error) {
	c := k.cache
	if c.policy.Type.Sole() {
		return 0, nil
	}
	for keys := range slices.Chunk(keys, cleanupBatch) {
		outlines, err := k.l1.Outlines(ctx, keys)
		if err != nil {
			return freed, err
		}
		// Checked as expired values, so that a renewed input does not count as a change.
		checks := make([]l1.Outcome, len(outlines))
		for i, o := range outlines {
			checks[i].Reading = l1.Reading{Kind: l1.Expired, Entry: o.Entry}
		}
		c.verifier.Verify(ctx, checks)
		var dead []l1.Outline
		var remainders []entry.Entry
		for i, o := range outlines {
			if remainder, ok := c.rules.Remainder(&o, checks[i].Reading.Kind == l1.Obsolete); ok {
				dead, remainders = append(dead, o), append(remainders, remainder)
			}
		}
		n, err := k.l1.DiscardAll(ctx, dead, remainders)
		if freed += n; err != nil {
			return freed, err
		}
	}
	return freed, nil
}
