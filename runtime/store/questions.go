package store

// This file answers the questions about a set that need only the members that they name. Copying a set for one of them would cost
// Redis up to 300 times as much, and each change drops the copy. So Redis answers them, until that has cost as much as a copy.

import (
	"context"
	"hash/maphash"
	"sync"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/policy"
)

// Contains reports whether the set has a member. Errors of reads are *cache.ReadError,
// *cache.CorruptError, *cache.InvalidError and the context's.
func (s *Sets) Contains(ctx context.Context, key, member string) (bool, error) {
	var found cache.Lookup
	answer, err := s.ask(ctx, key, member, &found)
	if err != nil || answer.Size > 0 {
		return answer.Has && err == nil, err
	}
	if set, whole := membersOf(&found); whole {
		_, has := set.Find(member)
		return has, nil
	}
	has, err := s.l1.ContainsEach(ctx, key, []string{member})
	return err == nil && has[0], unread(err)
}

// ContainsEach is Contains for at least one member, and counts as a read for each. Without a copy of
// the set, it asks Redis for all of them together.
func (s *Sets) ContainsEach(ctx context.Context, key string, list []string) ([]bool, error) {
	if len(list) == 1 {
		has, err := s.Contains(ctx, key, list[0])
		return []bool{has}, err
	}
	began := time.Now()
	var found cache.Lookup
	answer, err := s.ask(ctx, key, "", &found)
	s.read.CountAgain(key, &cache.Item{Lookup: found, Err: err}, time.Since(began), len(list)-1)
	if err != nil {
		return nil, err
	}
	set, whole := membersOf(&found)
	if !whole {
		if answer.Skipped && s.wantsCopy() { // a member in a pipeline costs about as much as one in a copy
			s.asked.add(key, len(list)/l1.SmallSet, answer.Size)
		}
		has, err := s.l1.ContainsEach(ctx, key, list)
		return has, unread(err)
	}
	has := make([]bool, len(list))
	for i, member := range list {
		_, has[i] = set.Find(member)
	}
	return has, nil
}

// Peek says whether there is a set, which has members then, and how long it lives. The
// members are not told.
func (s *Sets) Peek(ctx context.Context, key string) (cache.Lookup, error) {
	var found cache.Lookup
	_, err := s.ask(ctx, key, "", &found)
	found.Value = ""
	return found, err
}

// Size is how many members the set has.
func (s *Sets) Size(ctx context.Context, key string) (int, error) {
	var found cache.Lookup
	answer, err := s.ask(ctx, key, "", &found)
	if err != nil || answer.Size > 0 {
		return answer.Size, err
	}
	if set, whole := membersOf(&found); whole {
		return set.Len(), nil
	}
	size, err := s.l1.Size(ctx, key)
	return size, unread(err)
}

// ask sets found from a copy or from Redis. The answer has a size if Redis has given it in place of the members.
func (s *Sets) ask(ctx context.Context, key, member string, found *cache.Lookup) (answer l1.Question, err error) {
	if s.read.ReadCopy(ctx, key, s.want, found) {
		return answer, nil
	}
	wantsCopy := s.wantsCopy()
	if wantsCopy && s.asked.takeDue(key) {
		*found, err = s.read.Read(ctx, key, s.want)
		return answer, err
	}
	question := &l1.Question{Member: member}
	*found, err = s.read.AskSet(ctx, key, s.want, question)
	if wantsCopy && question.Skipped {
		s.asked.add(key, 1, question.Size)
	}
	return *question, err
}

func (s *Sets) wantsCopy() bool { return s.want.MaxAge != policy.Off && !s.Policy().Local.Disabled }

// questionCounts counts the questions that Redis has answered about each set since its last copy.
// It is safe for concurrent use.
type questionCounts struct {
	mu   sync.Mutex
	sets map[uint64]questionCount // by hash; guarded by mu
}

type questionCount struct{ questions, members int }

const maxCountedSets = 10_000

var seed = maphash.MakeSeed()

// add counts questions about a set with that many members.
func (q *questionCounts) add(key string, questions, size int) {
	hash := maphash.String(seed, key)
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.sets == nil || len(q.sets) >= maxCountedSets { // that only delays some copies
		q.sets = map[uint64]questionCount{}
	}
	q.sets[hash] = questionCount{q.sets[hash].questions + questions, size}
}

// takeDue reports to one caller that the set should be copied.
func (q *questionCounts) takeDue(key string) bool {
	hash := maphash.String(seed, key)
	q.mu.Lock()
	defer q.mu.Unlock()
	count, isCounted := q.sets[hash]
	if !isCounted || count.questions*l1.SmallSet < count.members {
		return false
	}
	delete(q.sets, hash)
	return true
}
