package l1

import (
	"context"
	"slices"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/internal/transport"
)

// usualHeadBytes covers an entry up to its value, unless it has more than a few tags or dependencies.
const usualHeadBytes = 512

// ReadHeads reads entries without their values, with plain commands that change nothing. A live value or
// negative entry is a Hit, and anything else is a Miss. The keys are sent in one round trip, and those with
// long heads in further ones.
func (n *Namespace) ReadHeads(ctx context.Context, keys []string) []Outcome {
	outcomes := make([]Outcome, len(keys))
	var long []int
	longest := 0
	values, errs := n.reader.GetStarts(ctx, keys, usualHeadBytes)
	for i, v := range values {
		if needed := outcomes[i].setHead(v.Data, v.Now, errs[i]); needed > 0 && len(v.Data) == usualHeadBytes {
			long, longest = append(long, i), max(longest, needed)
		}
	}
	if len(long) == 0 {
		return outcomes
	}
	for indexes := range slices.Chunk(long, max(transport.BulkBytes/longest, 1)) {
		chunk := make([]string, len(indexes))
		for j, i := range indexes {
			chunk[j] = keys[i]
		}
		values, errs = n.reader.GetStarts(ctx, chunk, longest)
		for j, i := range indexes {
			outcomes[i].setHead(values[j].Data, values[j].Now, errs[j])
		}
	}
	return outcomes
}

// setHead sets the zero outcome from the start of an entry, or returns the length that it takes for that.
func (o *Outcome) setHead(start string, now int64, readErr error) (needed int) {
	if classify(readErr).WrongType {
		return 0
	}
	if readErr != nil {
		o.Err = readErr
		return 0
	}
	e, needed, err := entry.DecodeHead(start)
	if needed == 0 && kindOf(&e, err, now) == Hit {
		o.Reading.Entry = e
		o.Reading.setHit("", now)
	}
	return needed
}
