package cache_test

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/loader"
)

func numberedTags(n int) []string {
	tags := make([]string, n)
	for i := range tags {
		tags[i] = fmt.Sprint("row:", i)
	}
	return tags
}

func TestValueWithManyTagsIsCached(t *testing.T) {
	t.Parallel()
	bubble(t, func(w *world) {
		// The repetitions exceed the limit, and the distinct tags take more than one round trip.
		result := returning(loader.Result{Value: []byte("v"), Tags: slices.Repeat(numberedTags(600), 7)})
		a, b := w.pair(tagged, result), w.pair(tagged, result)
		a.derived.expectFrom(t, "k", "of v", cache.FromLoader)
		for _, source := range []cache.Source{cache.FromL1, cache.FromL2} {
			b.input.expectFrom(t, "k", "v", source)
			b.derived.expectFrom(t, "k", "of v", source)
		}

		a.input.invalidateTag(t, "unrelated")
		synctest.Wait()
		if found := b.derived.get(t, "k"); found.Source == cache.FromLoader {
			t.Error("an unrelated tag invalidated the value")
		}
		for _, tag := range []string{"row:0", "row:99"} { // the first and last in the entry
			a.input.invalidateTag(t, tag)
			synctest.Wait()
			b.derived.expectFrom(t, "k", "of v", cache.FromLoader)
			a.input.expectFrom(t, "k", "v", cache.FromL1)
		}
	})
}

func TestValueBeyondTheTagLimitsIsServedButNotCached(t *testing.T) {
	t.Parallel()
	for reason, tags := range map[string][]string{
		"exceed the limit of 4096":       numberedTags(loader.MaxEntryTags + 1),
		"exceeds the limit of 256 bytes": {"t", strings.Repeat("t", loader.MaxTagBytes+1)},
	} {
		bubble(t, func(w *world) {
			var log strings.Builder
			a := w.pair(tagged, returning(loader.Result{Value: []byte("v"), Tags: tags}), func(o *cache.Options) {
				o.Logger = slog.New(slog.NewTextHandler(&log, nil))
			})
			for range 2 {
				if found := a.input.expectFrom(t, "k", "v", cache.FromLoader); found.Degraded != cache.FillRefused || found.TTL != 0 {
					t.Errorf("%s: degraded %q with TTL %v", reason, found.Degraded, found.TTL)
				}
				a.derived.expectFrom(t, "k", "of v", cache.FromLoader)
			}
			if state := w.state("k"); state != "" || !strings.Contains(log.String(), reason) {
				t.Errorf("%s: L1 holds state %q, and the log is %q", reason, state, log.String())
			}
		})
	}
}

func TestResultsBeyondTheTagsOfACallAreServedButNotCached(t *testing.T) {
	t.Parallel()
	const cached = 100_000 / loader.MaxEntryTags
	source := batchFunc(func(_ context.Context, reqs []loader.Request) ([]loader.Outcome, error) {
		result := loader.Result{Value: []byte("v"), Tags: slices.Repeat([]string{"t"}, loader.MaxEntryTags)}
		return slices.Repeat([]loader.Outcome{{Result: result}}, len(reqs)), nil
	})
	bubble(t, func(w *world) {
		a := w.instance(tagged, func(o *cache.Options) { o.Loader = source })
		keys := numberedTags(cached + 2)
		for i, item := range a.GetAll(ctx, keys) {
			isStored := w.state(keys[i]) != ""
			if item.Err != nil || item.Lookup.Value != "v" || isStored != (i < cached) {
				t.Errorf("key %d: %+v, stored: %v", i, item, isStored)
			}
		}
	})
}
