package l1

import (
	"context"
	"strconv"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/internal/script"
)

// Outline is a value, negative entry or stale copy of a cache, without the value itself.
type Outline struct {
	Key   string
	Entry entry.Entry // without its value
	Now   int64       // the server's time when it was read, ms

	header string
}

// Outlines reads the keys without transferring their values. It omits those that hold anything
// else, including store values and unreadable content.
func (n *Namespace) Outlines(ctx context.Context, keys []string) (outlines []Outline, err error) {
	calls := make([]script.Call, len(keys))
	for i, key := range keys {
		calls[i] = script.Outline.Call(n.keys(key), strconv.Itoa(shortAnswer))
	}
	for r, err := range n.each(ctx, calls) {
		key := keys[0]
		if keys = keys[1:]; err == nil && r.Tag == script.TagLong {
			replies, errs := n.do(ctx, int(r.Uint(0)), script.Outline.Call(n.keys(key), r.Text(0)))
			r, err = replies[0], errs[0]
		}
		if err != nil {
			return nil, err
		}
		if r.Tag != script.TagValue {
			continue
		}
		if e, needed, err := entry.DecodeHead(r.Text(0)); err == nil && needed == 0 {
			outlines = append(outlines, Outline{Key: key, Entry: e, Now: r.Now, header: r.Text(0)[:entry.HeaderSize]})
		}
	}
	return outlines, nil
}

// DiscardAll replaces each entry that is unchanged since its outline was read with the remainder
// at the same index. That lasts until its FloorUntil or RetainedUntil; without either, the key is
// deleted. DiscardAll returns the number of entries that it replaced.
func (n *Namespace) DiscardAll(ctx context.Context, outlines []Outline, remainders []entry.Entry) (discarded int, err error) {
	calls := make([]script.Call, len(outlines))
	for i, o := range outlines {
		remainder, err := entry.Encode(remainders[i])
		if err != nil {
			return 0, err
		}
		until := max(remainders[i].FloorUntil, remainders[i].RetainedUntil)
		calls[i] = script.Discard.Call(n.keys(o.Key), o.header, remainder, strconv.FormatInt(until, 10))
	}
	for r, err := range n.each(ctx, calls) {
		if err != nil {
			return discarded, err
		}
		if r.Tag == script.TagDone {
			discarded++
		}
	}
	return discarded, nil
}
