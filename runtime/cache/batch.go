package cache

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/runtime/internal/admission"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
)

// Item is one key's part of GetAll.
type Item struct {
	Lookup Lookup
	Err    error // as of Get
}

// GetAll reads keys together: one look into L2 per key, one round trip to L1,
// one call of a loader that has a batch, one round trip of fills. A key that
// fails fails alone. The answer has one Item per key, in their order; a key
// named twice is read once.
//
// A loader without LoadAll is called for each key, up to loads.max-concurrent at a time.
// GetAll does not wait for another instance's lease: it loads that key too, without
// storing it in L1.
func (c *Cache) GetAll(ctx context.Context, keys []string) []Item {
	began := time.Now()
	items := make([]Item, len(keys))
	first := make(map[string]int, len(keys))
	for i, key := range slices.Backward(keys) {
		first[key] = i
	}
	hasRepeats := len(first) < len(keys)
	buffer := readBuffers.Get().(*[]read)
	reads := (*buffer)[:0]
	defer func() {
		clear(reads)
		*buffer = reads
		readBuffers.Put(buffer)
	}()
	inLoader := loaderCallOf(ctx) != nil
	for i, key := range keys {
		if hasRepeats && first[key] != i {
			continue
		}
		if found := &items[i].Lookup; c.checkL2(ctx, key, inLoader, nil, false, found) {
			c.countHit(found)
			continue
		}
		reads = append(slices.Grow(reads, len(keys)-i), read{Cache: c, key: key, index: i, batch: true, maxStale: policy.Off, fresh: inLoader})
	}
	if len(reads) > 0 && buffers.Count(ctx, len(reads)*readBytes) {
		shared := &batchState{slots: c.limiter.NewBatch(), first: reads[0].index}
		for i := range reads {
			reads[i].shared = shared
		}
		c.fetch(ctx, reads, items)
		c.fetchDeferred(ctx, reads, items)
	}
	if buffers.HolderOf(ctx).Refused() { // the caller reads the batch again
		return slices.Repeat([]Item{{Err: TooMuch(c.policy.Limits.MaxBatchBytes)}}, len(keys))
	}
	took, room := time.Since(began), budget(c.policy.Limits.MaxBatchBytes)
	for i := range reads {
		item := &items[reads[i].index]
		if valid := reads[i].flight != nil; valid && !room.take(item.Lookup.Value) {
			*item = Item{Err: TooMuch(c.policy.Limits.MaxBatchBytes)}
		}
		c.recordRead(item, took)
	}
	if hasRepeats {
		for i, key := range keys {
			items[i] = items[first[key]]
		}
	}
	return items
}

// readBuffers has zeroed slices. The reads of a batch would be half of all the bytes that it allocates.
// A load has a copy of its read, so none is used after GetAll.
var readBuffers = sync.Pool{New: func() any { return new([]read) }}

// readBytes estimates the memory of a key that a batch reads from L1, unless its value is long.
const readBytes = 1 << 10

// batchState is what the keys of a GetAll share.
type batchState struct {
	slots  *admission.Batch
	first  int          // the index of a key that is never left out, so that every batch makes progress
	loaded atomic.Int64 // bytes of values
}

// fitLoaded leaves a loaded value out of a batch that has no room for it. The batch would otherwise
// keep every value until its last key has a result.
func (l *load) fitLoaded() {
	if l.shared == nil || l.flight == nil || l.Err != nil {
		return
	}
	size, limit := len(l.Lookup.Value), l.policy.Limits.MaxBatchBytes
	fits := l.shared.loaded.Add(int64(size)) <= limit || l.index == l.shared.first
	if !fits || !buffers.Count(l.ctx, size) {
		l.Item, l.value = Item{Err: TooMuch(limit)}, l1.Fill{}
	}
}

// budget is the number of value bytes that a call may still return.
type budget int64

const unlimited budget = math.MaxInt64

// take deducts value and reports whether it fits.
func (b *budget) take(value string) bool {
	*b -= budget(len(value))
	return *b >= 0
}

func (r *read) byteBudget() budget {
	if r.batch {
		return budget(r.policy.Limits.MaxBatchBytes)
	}
	return unlimited
}

// TooMuch is the error of a key whose value has no room in a batch of most bytes: it is to
// be asked for again.
func TooMuch(most int64) error {
	return &InvalidError{What: "batch", Limit: "limits.max-batch-bytes", Value: fmt.Sprint(most),
		Text: fmt.Sprintf("the batch's values exceed limits.max-batch-bytes = %d", most)}
}
