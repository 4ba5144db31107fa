package l1

import (
	"context"
	"errors"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/internal/script"
	"github.com/cocache/cocache/runtime/internal/transport"
)

// ScanPage returns some of the namespace's Redis keys, whatever they hold, and the cursor of the
// next page. An iteration starts and ends with cursor 0, and any instance can continue it. count
// is a hint, as in Redis; limit is the largest page that the caller wants.
func (n *Namespace) ScanPage(ctx context.Context, cursor uint64, count, limit int) (keys []string, next uint64, err error) {
	return n.client.redis.ScanPage(ctx, transport.PageRequest{Prefix: n.prefix, Cursor: cursor, Count: count, Limit: limit})
}

// Summary describes what a key holds.
type Summary struct {
	Kind   Kind         // Hit for a live value, ForeignType for a set, otherwise Miss
	Format entry.Format // of a Hit
	Codec  byte         // of a Hit
}

// Summarize reads the headers of keys, and returns one Summary per key.
func (n *Namespace) Summarize(ctx context.Context, keys []string) ([]Summary, error) {
	calls := make([]script.Call, len(keys))
	for i, key := range keys {
		calls[i] = script.Classify.Call(n.keys(key))
	}
	summaries := make([]Summary, 0, len(keys))
	for r, err := range n.each(ctx, calls) {
		if err != nil {
			return nil, err
		}
		summary, err := summaryOf(r)
		if err != nil {
			return nil, failure(script.Classify.Name, err)
		}
		summaries = append(summaries, summary)
	}
	return summaries, nil
}

func summaryOf(r script.Reply) (Summary, error) {
	switch r.Tag {
	case script.TagMiss:
		return Summary{Kind: Miss}, nil
	case script.TagForeignType:
		return Summary{Kind: ForeignType}, nil
	}
	format, codec := r.Text(0), r.Text(1)
	if len(format) != 1 || len(codec) != 1 {
		return Summary{}, errors.Join(errors.New("unexpected reply"), r.Err())
	}
	return Summary{Kind: Hit, Format: entry.Format(format[0]), Codec: codec[0]}, nil
}
