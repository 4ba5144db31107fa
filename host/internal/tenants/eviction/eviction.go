// Package eviction spreads an eviction over all keys of a cache. Packages quota and capacity decide
// when and how much to evict, and package cache chooses the victims among a batch of keys.
//
// Redis has no index of a namespace's keys. The scan that measures the caches therefore remembers their
// keys, and only a cache with too many for that needs a second scan. Each batch of keys is a sample of
// its cache, and frees its share of what is still to be freed.
package eviction

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/cache"
)

const (
	// batchKeys is the number of keys among which victims are chosen.
	batchKeys = 1024
	// maxSurveyBytes limits the memory of all the keys that a Survey remembers.
	maxSurveyBytes = 8 << 20
	// keyOverhead is the memory of a remembered key beyond its text: its header, and its prefix in Redis.
	keyOverhead = 96
	// pauseFactor is the time that a scan waits after a page, as a multiple of the page's duration.
	pauseFactor = 3
)

// Redis is the part of *l1.Client that an eviction uses.
type Redis interface {
	ScanStorage(ctx context.Context, namespaces []string, visit func(namespace string, keys []string), pause func() error) (map[string]int64, error)
}

// Throttle returns the pause of a scan that begins now. It leaves Redis most of its time, and fails once ctx has ended.
func Throttle(ctx context.Context) (pause func() error) {
	pageBegan := time.Now()
	return func() error {
		wait.Sleep(ctx, pauseFactor*time.Since(pageBegan))
		pageBegan = time.Now()
		return ctx.Err()
	}
}

// Func is cache.Keyspace.Evict.
type Func func(ctx context.Context, keys []string, goal cache.Eviction) (cache.Freed, error)

// Job is the eviction from one cache.
type Job struct {
	Evict Func
	Goal  cache.Eviction // for the whole cache

	// Survey.Run sets these.
	Freed cache.Freed
	Spent time.Duration
	Err   error

	keys, unseen int // of the survey; those that no batch has had yet
	batch        []string
}

// Survey is what a scan has seen of some caches' keys. The zero value is ready.
type Survey struct {
	caches map[string]*surveyed
	bytes  int
}

type surveyed struct {
	count int
	keys  []string // all of them, or none
	bytes int
}

func (c *surveyed) complete() bool { return len(c.keys) == c.count }

// Add notes a page of a cache's keys.
func (s *Survey) Add(namespace string, keys []string) {
	if s.caches == nil {
		s.caches = map[string]*surveyed{}
	}
	c := s.caches[namespace]
	if c == nil {
		c = new(surveyed)
		s.caches[namespace] = c
	}
	if c.complete() {
		c.keys = append(c.keys, keys...)
		for _, key := range keys {
			c.bytes += len(key) + keyOverhead
			s.bytes += len(key) + keyOverhead
		}
	}
	c.count += len(keys)
	for s.bytes > maxSurveyBytes {
		s.forgetLargest()
	}
}

func (s *Survey) forgetLargest() {
	largest := new(surveyed)
	for _, c := range s.caches {
		if c.bytes > largest.bytes {
			largest = c
		}
	}
	s.bytes -= largest.bytes
	largest.keys, largest.bytes = nil, 0
}

// Run does the jobs, which are by namespace. A job that fails stops, and the others go on. The error
// is that of the second scan.
func (s *Survey) Run(ctx context.Context, redis Redis, jobs map[string]*Job) error {
	var rescan []string
	for namespace, job := range jobs {
		c := s.caches[namespace]
		if c == nil {
			continue
		}
		job.keys, job.unseen = c.count, c.count
		if !c.complete() {
			rescan = append(rescan, namespace)
			continue
		}
		// Redis returns keys in the order of their hashes, but the embedded store sorts them.
		rand.Shuffle(len(c.keys), func(i, j int) { c.keys[i], c.keys[j] = c.keys[j], c.keys[i] })
		for batch := range slices.Chunk(c.keys, batchKeys) {
			job.evict(ctx, batch)
		}
	}
	if len(rescan) == 0 {
		return nil
	}
	_, err := redis.ScanStorage(ctx, rescan, func(namespace string, keys []string) {
		job := jobs[namespace]
		job.batch = append(job.batch, keys...)
		if len(job.batch) >= batchKeys {
			job.evict(ctx, job.batch)
			job.batch = nil
		}
	}, Throttle(ctx))
	if err != nil {
		return err
	}
	for _, namespace := range rescan {
		jobs[namespace].evict(ctx, jobs[namespace].batch)
	}
	return nil
}

// evict frees the batch's share. What earlier batches have missed or exceeded is spread over the rest.
func (j *Job) evict(ctx context.Context, batch []string) {
	if len(batch) == 0 || j.Err != nil {
		return
	}
	share := func(bytes int64, keys int) int64 {
		return int64(float64(bytes) * float64(len(batch)) / float64(max(keys, len(batch))))
	}
	began := time.Now()
	freed, err := j.Evict(ctx, batch, cache.Eviction{Free: share(j.Goal.Free-j.Freed.Bytes, j.unseen), Keep: share(j.Goal.Keep, j.keys)})
	j.Freed.Add(freed)
	j.unseen -= len(batch)
	j.Spent += time.Since(began)
	j.Err = err
}
