package l2

import "github.com/cocache/cocache/internal/memshare"

const (
	// entryOverhead is the memory of an entry beyond its key and value, as measured by tests/bench.
	entryOverhead = 160
	// marksOverhead is that of its own Marks, with a guard or a derived form.
	marksOverhead = 128
)

// SetShare charges the tier to a tenant's share of a memory budget, which applies in addition to
// the tier's own bounds. Calls must not overlap with each other or with Close.
func (t *Tier) SetShare(share memshare.Share) { t.member.Join(share, &t.copies) }

// count adds a copy to the tier's size, or removes it if sign is -1.
func (t *Tier) count(key string, c *Copy, sign int64) {
	bytes := size(key, c)
	t.bytes.Add(sign * bytes)
	if c.Marks != nil && c.Marks != &responseMarks {
		bytes += marksOverhead
	}
	t.member.Add(sign * (bytes + entryOverhead))
}

// Shrink implements memshare.Cache. It lowers the cache's maximum rather than removing entries,
// so that the eviction policy divides the smaller space between new and popular entries.
func (l *lazyCache) Shrink(bytes int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.cache.Load()
	if c == nil {
		return
	}
	l.notePeak()
	c.CleanUp() // the weight would otherwise lack buffered writes
	weight, held := c.WeightedSize(), max(l.tier.member.Bytes(), bytes)
	excess := max(uint64(float64(weight)*float64(bytes)/float64(held)), 1)
	c.SetMaximum(weight - min(excess, weight))
	l.shrunk.Store(true)
}

// regrow undoes Shrink if the budget allows it.
func (l *lazyCache) regrow() {
	if !l.shrunk.Load() || !l.tier.member.MayGrow() {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if c := l.cache.Load(); c != nil {
		c.SetMaximum(l.maximum)
	}
	l.shrunk.Store(false)
}
