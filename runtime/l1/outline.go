package l1

import (
	"context"
	"encoding/binary"
	"strconv"
	"strings"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/internal/script"
	"github.com/cocache/cocache/runtime/internal/transport"
)

// Outline is a value, negative entry or stale copy of a cache, without the value itself.
type Outline struct {
	Key   string
	Entry entry.Entry // without its value
	Now   int64       // the server's time when it was read, ms
	Size  int64       // as a storage quota counts it

	header   string
	bodySize int64 // of what follows the header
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
			o := Outline{Key: key, Entry: e, Now: r.Now, header: r.Text(0)[:entry.HeaderSize]}
			o.bodySize = bodySizeOf(o.header)
			o.Size = transport.KeySize(n.prefix+key, entry.HeaderSize+o.bodySize)
			outlines = append(outlines, o)
		}
	}
	return outlines, nil
}

// bodySizeOf adds up the lengths that end a header: of the content type, the digest and the payload.
func bodySizeOf(header string) int64 {
	lengths := []byte(header[entry.HeaderSize-6:])
	return int64(lengths[0]) + int64(lengths[1]) + int64(binary.BigEndian.Uint32(lengths[2:]))
}

// Discard is the replacement of an entry with a remainder, which has no value. That lasts until its
// FloorUntil or RetainedUntil; without either, the key is deleted.
type Discard struct {
	key, header string
	remainder   entry.Entry
}

// Discard returns the replacement of the entry as it was read. It does not keep o's witnesses in memory.
func (o *Outline) Discard(remainder entry.Entry) Discard {
	return Discard{key: o.Key, header: strings.Clone(o.header), remainder: remainder}
}

// Gain returns the bytes that replacing the entry with the remainder frees.
func (o *Outline) Gain(remainder *entry.Entry) int64 {
	if endOf(remainder) > o.Now {
		return o.bodySize
	}
	return o.Size
}

func endOf(remainder *entry.Entry) int64 { return max(remainder.FloorUntil, remainder.RetainedUntil) }

// DiscardAll replaces each entry that is unchanged since its outline was read. It returns the indexes
// of those, even with an error.
func (n *Namespace) DiscardAll(ctx context.Context, discards []Discard) (done []int, err error) {
	calls := make([]script.Call, len(discards))
	for i, d := range discards {
		remainder, err := entry.Encode(d.remainder)
		if err != nil {
			return nil, err
		}
		calls[i] = script.Discard.Call(n.keys(d.key), d.header, remainder, strconv.FormatInt(endOf(&d.remainder), 10))
	}
	i := 0
	for r, err := range n.each(ctx, calls) {
		if err != nil {
			return done, err
		}
		if r.Tag == script.TagDone {
			done = append(done, i)
		}
		i++
	}
	return done, nil
}
