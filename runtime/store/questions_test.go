package store_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/cocache/cocache/runtime/store"
)

// watchedSets counts what Redis sends.
type watchedSets struct {
	l1.Sets
	reads, copies, pages, pipelines int
}

func (s *watchedSets) Read(ctx context.Context, key string, ask l1.Ask) (l1.Reading, error) {
	r, err := s.Sets.Read(ctx, key, ask)
	s.reads++
	if r.Entry.Payload != "" {
		s.copies++
	}
	return r, err
}

func (s *watchedSets) Scan(ctx context.Context, key string, cursor uint64, count int) ([]string, uint64, error) {
	s.pages++
	return s.Sets.Scan(ctx, key, cursor, count)
}

func (w *world) watchedSet(list []string, limits policy.Limits) (*store.Sets, *watchedSets) {
	i := w.instance()
	i.Policy.Limits = limits
	redis := &watchedSets{Sets: l1.Sets{Namespace: i.client.Namespace("n", i.Node)}}
	s, err := store.NewSets(ctx, redis, i.Options)
	closing(w, s, err)
	if err := s.Replace(ctx, "k", list, time.Hour); err != nil {
		w.Fatal(err)
	}
	trust()
	return s, redis
}

func padded(list []string, length int) []string {
	for i := range list {
		list[i] += strings.Repeat("x", length-len(list[i]))
	}
	return list
}

func TestQuestionsDoNotReadAChangingSet(t *testing.T) {
	bubble(t, func(w *world) {
		s, redis := w.watchedSet(numbered(0, 1000), policy.Limits{})
		for i, member := range numbered(1000, 1007) {
			w.wantContains(s, "k", member, false)
			if _, err := s.Add(ctx, "k", []string{member}, time.Hour); err != nil {
				t.Fatal(err)
			}
			w.wantContains(s, "k", member, true)
			size, err1 := s.Size(ctx, "k")
			found, err2 := s.Peek(ctx, "k")
			if err := errors.Join(err1, err2); err != nil || size != 1001+i || found.Kind != cache.Value || found.TTL != time.Hour {
				t.Errorf("size %d, %v for %v; %v", size, found.Kind, found.TTL, err)
			}
		}
		for range 100 {
			w.wantContains(s.WithMaxAge(policy.Off), "k", "000001", true)
		}
		if redis.copies != 0 {
			t.Errorf("the set was read %d times", redis.copies)
		}
	})
}

func TestASetThatIsAskedOftenIsCopied(t *testing.T) {
	for size, wantReads := range map[int]int{l1.SmallSet: 1, 10 * l1.SmallSet: 11} {
		bubble(t, func(w *world) {
			s, redis := w.watchedSet(numbered(0, size), policy.Limits{})
			for range 100 {
				w.wantContains(s, "k", "000001", true)
			}
			if redis.copies != 1 || redis.reads != wantReads {
				t.Errorf("%d members: %d reads of Redis, and %d copies", size, redis.reads, redis.copies)
			}
		})
	}
}

func TestAnAnswerFromRedisEndsAnOlderCopy(t *testing.T) {
	bubble(t, func(w *world) {
		s, redis := w.watchedSet(numbered(0, 100), policy.Limits{})
		w.wantMembers(s, "k", numbered(0, 100)...)
		if _, _, err := redis.Add(ctx, "k", []string{"new"}, time.Hour, 1000); err != nil { // which tells only other instances
			t.Fatal(err)
		}
		w.wantContains(s, "k", "new", false)
		w.wantContains(s.WithMaxAge(policy.Off), "k", "new", true)
		w.wantContains(s, "k", "new", true)
	})
}

func TestOnlySetsOfAMebibyteAreCopied(t *testing.T) {
	for length, wantCopies := range map[int]int{2048: 1, 2049: 0} {
		bubble(t, func(w *world) {
			list := padded(numbered(0, 512), length)
			s, redis := w.watchedSet(slices.Clone(list), policy.Limits{})
			if got, err := s.Members(ctx, "k"); err != nil || !slices.Equal(got, list) || redis.copies != wantCopies {
				t.Errorf("members of %d bytes: got %d in %d copies; %v", length, len(got), redis.copies, err)
			}
			w.wantContains(s, "k", list[7], true)
			w.wantSize(s, "k", len(list))
		})
	}
}

func TestMembersStopsAtTheLimitOfABatch(t *testing.T) {
	for _, size := range []int{1000, 5000} {
		bubble(t, func(w *world) {
			s, redis := w.watchedSet(padded(numbered(0, size), 300), policy.Limits{MaxBatchBytes: 200_000, MaxValueBytes: 1000})
			_, err := s.Members(ctx, "k")
			if invalid, ok := errors.AsType[*cache.InvalidError](err); !ok || invalid.Limit != "limits.max-batch-bytes" || redis.pages > 1 {
				t.Errorf("%d members: %v after %d pages", size, err, redis.pages)
			}
		})
	}
}

func (s *watchedSets) ContainsEach(ctx context.Context, key string, list []string) ([]bool, error) {
	s.pipelines++
	return s.Sets.ContainsEach(ctx, key, list)
}

func TestManyMembersAreAskedTogether(t *testing.T) {
	asked := numbered(200, 400)
	for _, test := range []struct{ size, reads, pipelines, copies int }{
		{size: 0, reads: 1},
		{size: l1.SmallSet, reads: 1, copies: 1},
		{size: 300, reads: 3, pipelines: 2, copies: 1}, // two calls have cost as much as a copy
		{size: l1.WholeSet + 1, reads: 1, pipelines: 5},
	} {
		bubble(t, func(w *world) {
			members := numbered(0, test.size)
			s, redis := w.watchedSet(members, policy.Limits{})
			want := make([]bool, len(asked))
			for i, member := range asked {
				_, want[i] = slices.BinarySearch(members, member)
			}
			for range 5 {
				if got, err := s.ContainsEach(ctx, "k", asked); err != nil || !slices.Equal(got, want) {
					t.Fatalf("%d members: got %v, %v", test.size, got, err)
				}
			}
			if redis.reads != test.reads || redis.pipelines != test.pipelines || redis.copies != test.copies {
				t.Errorf("%d reads, %d pipelines and %d copies, want %+v", redis.reads, redis.pipelines, redis.copies, test)
			}
			var counted uint64
			for _, n := range s.Stats().Reads {
				counted += n
			}
			if counted != 5*uint64(len(asked)) {
				t.Errorf("%d members: %d reads were counted, want one for each member", test.size, counted)
			}
		})
	}
}
