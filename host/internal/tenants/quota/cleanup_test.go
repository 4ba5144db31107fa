package quota

import (
	"context"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/entry"
)

func TestCleanupFreesUnusedTags(t *testing.T) {
	redis := newRedis(t)
	redis.scan = func() int64 { return 0 }
	tagID := func() string {
		ids, err := redis.Namespace("ns", entry.NewNodeID()).TagIDs(t.Context(), []string{"without entries"}, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		return ids[0]
	}
	q := New(redis, "ns", 1000, nil)
	q.CleanUp = func(context.Context, []string) (int, error) { return 0, nil }
	q.HasTags = true
	id := tagID()
	if measure(t, "a", q); tagID() != id {
		t.Error("a namespace with room was cleaned up")
	}
	reserve(t, q, 990)
	if measure(t, "b", q); tagID() == id {
		t.Error("the tag still counts toward the full quota")
	}
}
