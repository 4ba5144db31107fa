package l1

import (
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/policy"
)

func TestTagThatIsUsedWhileItIsFreedStays(t *testing.T) {
	everywhere(t, []behaviour{{"a tag stays", func(w *world) {
		tags := []string{"unused", "used again", "has an entry", "has an entry forever"}
		keys := make([]string, len(tags))
		for i, tag := range tags {
			keys[i] = w.a.name + "!tags:" + tag
		}
		use := func(tag string, keep time.Duration) string {
			ids, err := w.a.TagIDs(ctx, []string{tag}, keep)
			if err != nil {
				w.Fatal(err)
			}
			return ids[0]
		}
		ids := []string{use(tags[0], policy.Forever), use(tags[1], time.Hour), use(tags[2], time.Hour), use(tags[3], policy.Forever)}
		err := w.a.freeTags(ctx, keys, func() (func(string) bool, error) {
			use(tags[1], time.Second) // by a fill that the scan does not see
			return func(key string) bool { return key == keys[2] || key == keys[3] }, nil
		})
		if err != nil {
			w.Fatal(err)
		}
		left, err := w.a.changeTagExpiry(ctx, keys, func(int) (string, int64) { return "restore", 1 })
		if err != nil || left[2] < time.Hour.Milliseconds() || left[3] != -1 {
			w.Errorf("the lifetimes are %v ms, %v", left, err)
		}
		for i, tag := range tags {
			if kept := use(tag, time.Second) == ids[i]; kept != (i > 0) {
				w.Errorf("%s: kept = %t", tag, kept)
			}
		}
	}}})
}
