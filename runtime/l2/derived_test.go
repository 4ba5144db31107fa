package l2

import (
	"strconv"
	"sync"
	"testing"

	"github.com/cocache/cocache/internal/httpvalue"
)

func (t *Tier) storeValue(key, value string) {
	t.Store(key, t.stamps.Note(key), &Copy{Kind: Value, Value: value, Until: Never})
}

func TestAttachedDataIsCounted(t *testing.T) {
	tr, d := tier(t, Options{}), &httpvalue.Derived{Compressed: true, Gzip: "12345"}
	tr.storeValue("k", "v")
	before := tr.Stats().Bytes
	tr.Attach("k", "", "v", d)
	tr.Attach("k", "", "v", &httpvalue.Derived{ETag: "late"})
	if c, _, ok := tr.Get("k"); !ok || c.Marks.Derived != d || tr.Stats().Bytes != before+5 {
		t.Errorf("copy %+v with %d bytes, %d before", c, tr.Stats().Bytes, before)
	}
	tr.Invalidate("k")
	tr.Attach("k", "", "v", d)
	if got := tr.value("k"); got != "-" || tr.Stats().Bytes != 0 {
		t.Errorf("after the invalidation: %q, %d bytes", got, tr.Stats().Bytes)
	}
}

func TestAttachSkipsAReplacedValue(t *testing.T) {
	tr := tier(t, Options{})
	tr.storeValue("k", "new")
	tr.Attach("k", "", "old", &httpvalue.Derived{ETag: "old"})
	tr.Attach("k", "text/plain", "new", &httpvalue.Derived{ETag: "another type"})
	if c, _, _ := tr.Get("k"); c.Marks != nil {
		t.Errorf("attached %+v", c.Marks.Derived)
	}
}

// otter offers no way to pause its iteration, so this race is repeated instead of staged.
func TestAttachDoesNotOutliveReset(t *testing.T) {
	const keys = 500
	tr := tier(t, Options{})
	for range 100 {
		for i := range keys {
			tr.storeValue(strconv.Itoa(i), "v")
		}
		var attaching sync.WaitGroup
		attaching.Go(func() {
			for i := range keys {
				tr.Attach(strconv.Itoa(i), "", "v", &httpvalue.Derived{})
			}
		})
		tr.Reset()
		attaching.Wait()
		for i := range keys {
			if got := tr.value(strconv.Itoa(i)); got != "-" {
				t.Fatalf("key %d survived the reset", i)
			}
		}
	}
}
