package l2

import (
	"github.com/cocache/cocache/internal/httpvalue"
	"github.com/maypok86/otter/v2"
)

// Attach adds d to the key's copy, if that still holds the value from which d was derived. d then
// counts toward the tier's size, and goes when the copy goes.
//
// It needs no stamp, because it only replaces a copy that is present, atomically, by one with the
// same value, expiry and guard.
func (t *Tier) Attach(key, contentType, value string, d *httpvalue.Derived) {
	defer t.member.MakeRoom(int64(d.Size()))
	t.copies.writing.RLock()
	defer t.copies.writing.RUnlock()
	copies := t.copies.cache.Load()
	if copies == nil {
		return
	}
	held, ok := copies.GetEntryQuietly(key) // its key does not share a request's memory
	if !ok {
		return
	}
	copies.ComputeIfPresent(held.Key, func(old *Copy) (*Copy, otter.ComputeOp) {
		var marks Marks
		if old.Marks != nil {
			marks = *old.Marks
		}
		compressed := marks.Derived != nil && marks.Derived.Compressed
		if compressed || old.Kind != Value || marks.ContentType != contentType || old.Value != value {
			return old, otter.CancelOp
		}
		marks.Derived = d
		c := &Copy{Kind: Value, Degraded: old.Degraded, filtered: old.filtered, Value: old.Value, Marks: &marks, Until: old.Until, L1Until: old.L1Until, Asked: old.Asked}
		c.refreshAt.Store(old.refreshAt.Swap(0))
		t.count(key, c, 1)
		return c, otter.WriteOp
	})
}
