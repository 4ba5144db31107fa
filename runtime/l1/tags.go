package l1

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cocache/cocache/lua"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/policy"
)

var (
	witnessScript = newScript(lua.Witness, "witness",
		[]string{"not-after", "kind"},
		map[string][]string{tagLate: now, tagValue: {"now", "id"}, tagExpired: {"now", "id"}, tagMiss: now})
	tagScript = newScript(lua.Tag, "tag",
		[]string{"not-after", "id", "keep"},
		map[string][]string{tagLate: now, tagValue: {"now", "id"}})
)

// tagMargin covers the time between extending a tag and storing the entry that names it.
const tagMargin = time.Minute

// ErrWitnessChanged reports that a witness no longer holds.
var ErrWitnessChanged = errors.New("a tag or dependency of the entry has changed")

// TagFrameKey returns the key under which invalidation frames name a tag. A real key with
// the same bytes is harmless, since a frame only evicts.
func TagFrameKey(tag string) string { return "\x00tag:" + tag }

func (c *Client) tagKey(namespace, tag string) string { return c.entryPrefix(namespace+"!tags") + tag }

// CheckWitnesses returns one error per witness: nil if it holds, ErrWitnessChanged if it
// does not, or the reason why Redis could not tell. Witnesses may be of any namespace.
func (n *Namespace) CheckWitnesses(ctx context.Context, witnesses []entry.Witness) []error {
	calls := make([]call, len(witnesses))
	for i, w := range witnesses {
		if w.Tag {
			calls[i] = call{witnessScript, []string{n.client.tagKey(w.Namespace, w.Name)}, []string{"tag"}}
		} else {
			calls[i] = call{witnessScript, []string{n.client.entryPrefix(w.Namespace) + w.Name}, []string{"entry"}}
		}
	}
	errs := make([]error, len(witnesses))
	n.each(ctx, calls, func(i int, r reply, err error) {
		id, want := "", witnesses[i].ID
		// An expired entry still matches its own ID, and it also counts as no entry.
		if err == nil && (r.tag == tagValue || r.tag == tagExpired && want != "") {
			id, err = r.rest[0].ToString()
		}
		if errs[i] = err; err == nil && id != want {
			errs[i] = ErrWitnessChanged
		}
	})
	return errs
}

// TagIDs returns the ID of each tag. It creates missing tags, and makes all of them
// outlast an entry that stays in Redis for keep.
func (n *Namespace) TagIDs(ctx context.Context, tags []string, keep time.Duration) ([]string, error) {
	keep += min(tagMargin, policy.Forever-keep)
	calls := make([]call, len(tags))
	for i, tag := range tags {
		id := n.tokens.Next()
		calls[i] = call{tagScript, []string{n.client.tagKey(n.name, tag)}, []string{string(id[:]), ttl(keep)}}
	}
	ids, errs := make([]string, len(tags)), make([]error, len(tags))
	n.each(ctx, calls, func(i int, r reply, err error) {
		if errs[i] = err; err == nil {
			ids[i], errs[i] = r.rest[0].ToString()
		}
	})
	return ids, cmp.Or(errs...)
}

// InvalidateTags invalidates every entry that has one of the tags, and every running load
// that returns one. It returns one error per tag.
func (n *Namespace) InvalidateTags(ctx context.Context, tags []string) (errs []error) {
	for tags := range slices.Chunk(tags, keysPerTrip) {
		// The journal comes first: a load that misses the record has already read the ID
		// that is deleted next (I21).
		if err := n.appendJournal(ctx, tags); err != nil {
			errs = append(errs, slices.Repeat([]error{err}, len(tags))...)
			continue
		}
		errs = append(errs, n.deleteTags(ctx, tags)...)
	}
	return errs
}

func (n *Namespace) deleteTags(ctx context.Context, tags []string) []error {
	writes := make([]telling, len(tags))
	for i, tag := range tags {
		writes[i] = telling{script: invalidateScript, names: []string{TagFrameKey(tag)},
			keys: []string{n.client.tagKey(n.name, tag)}, args: []string{"0", "0"}}
	}
	_, errs := n.write(ctx, writes...)
	return errs
}
