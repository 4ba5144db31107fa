package eviction

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cocache/cocache/runtime/cache"
)

const entryBytes = 100

// keyspace has entries of one size, by namespace.
type keyspace struct {
	keys    map[string][]string
	scanned []string
}

func (k *keyspace) ScanStorage(_ context.Context, namespaces []string, visit func(string, []string), _ func() error) (map[string]int64, error) {
	k.scanned = namespaces
	for _, name := range namespaces {
		for page := range slices.Chunk(k.keys[name], 300) {
			visit(name, page)
		}
	}
	return nil, nil
}

func evictWholeEntries(_ context.Context, keys []string, goal cache.Eviction) (cache.Freed, error) {
	bytes := min(goal.Free, int64(len(keys))*entryBytes-goal.Keep)
	entries := max(bytes+entryBytes-1, 0) / entryBytes
	return cache.Freed{Entries: int(entries), Bytes: entries * entryBytes}, nil
}

func TestEachCacheFreesItsGoal(t *testing.T) {
	const count = 5000
	redis := &keyspace{keys: map[string][]string{}}
	for name, keyBytes := range map[string]int{"long keys": 2 * maxSurveyBytes / count, "short keys": 1, "kept": 1, "failing": 1} {
		for i := range count {
			redis.keys[name] = append(redis.keys[name], fmt.Sprint(i, strings.Repeat("k", keyBytes)))
		}
	}
	var survey Survey
	_, _ = redis.ScanStorage(t.Context(), []string{"short keys", "long keys", "kept", "failing"}, survey.Add, nil)

	failures := 0
	fail := func(context.Context, []string, cache.Eviction) (cache.Freed, error) {
		failures++
		return cache.Freed{}, errors.New("refused")
	}
	goal := cache.Eviction{Free: 1234 * entryBytes}
	jobs := map[string]*Job{
		"long keys":  {Evict: evictWholeEntries, Goal: goal},
		"short keys": {Evict: evictWholeEntries, Goal: goal},
		"kept":       {Evict: evictWholeEntries, Goal: cache.Eviction{Free: count * entryBytes, Keep: (count - 1234) * entryBytes}},
		"failing":    {Evict: fail, Goal: goal},
		"empty":      {Evict: fail, Goal: goal},
	}
	if err := survey.Run(t.Context(), redis, jobs); err != nil || failures != 1 || jobs["failing"].Err == nil {
		t.Errorf("error %v after %d failed batches, want only the job to fail, once", err, failures)
	}
	if !slices.Equal(redis.scanned, []string{"long keys"}) {
		t.Errorf("%q were scanned again", redis.scanned)
	}
	for name, rounding := range map[string]int{"long keys": 0, "short keys": 0, "kept": count/batchKeys + 1} {
		if got := jobs[name].Freed.Entries; got < 1234 || got > 1234+rounding {
			t.Errorf("%s: evicted %d entries, want 1234", name, got)
		}
	}
}
