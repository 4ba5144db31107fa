package l1

import (
	"context"
	"errors"
	"slices"

	"github.com/cocache/cocache/lua"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/internal/transport"
)

var classifyScript = newScript(lua.Classify, "classify", []string{"not-after"},
	map[string][]string{tagLate: now, tagValue: {"now", "format", "codec"}, tagForeignType: now, tagMiss: now})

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
	summaries := make([]Summary, 0, len(keys))
	for batch := range slices.Chunk(keys, keysPerTrip) {
		calls := make([]call, len(batch))
		for i, key := range batch {
			calls[i] = call{classifyScript, n.keys(key), nil}
		}
		replies, errs := n.do(ctx, 0, calls...)
		for i, r := range replies {
			if errs[i] != nil {
				return nil, errs[i]
			}
			summary, err := summaryOf(r)
			if err != nil {
				return nil, failure(classifyScript.verb, err)
			}
			summaries = append(summaries, summary)
		}
	}
	return summaries, nil
}

func summaryOf(r reply) (Summary, error) {
	switch r.tag {
	case tagMiss:
		return Summary{Kind: Miss}, nil
	case tagForeignType:
		return Summary{Kind: ForeignType}, nil
	}
	format, err1 := r.rest[0].ToString()
	codec, err2 := r.rest[1].ToString()
	if len(format) != 1 || len(codec) != 1 {
		return Summary{}, errors.Join(errors.New("unexpected reply"), err1, err2)
	}
	return Summary{Kind: Hit, Format: entry.Format(format[0]), Codec: codec[0]}, nil
}
