package trial

// This file compares new code with the live code on cached keys.

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/cocache/cocache/host/internal/verify"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
)

const (
	// MaxSample is the number of keys that a request may ask for.
	MaxSample = 1000
	// maxSampleTime is how long a sample starts new keys.
	maxSampleTime = 30 * time.Second
	maxPaths      = 100 // in each list of a Summary
	maxExamples   = 5
)

// Sample is a comparison on cached keys.
type Sample struct {
	Size     int  // maximum number of keys
	Rate     int  // maximum loads per second, of both versions together
	MaxScans int  // the caller's limits.max-scans-per-minute
	Same     bool // refuse any difference
	// Prepare returns the context for the loads of a key, or false to skip the key. It may be nil.
	Prepare func(ctx context.Context, key string) (context.Context, bool)

	keys []string

	mu      sync.Mutex
	summary *Summary // guarded by mu; nil until the keys are drawn
}

// Summary counts the keys of a sample by outcome.
type Summary struct {
	// Sampled is the sum of the five outcomes. It is less than Drawn if the time ran out.
	Sampled   int `json:"sampled"`
	Drawn     int `json:"drawn"`
	Equal     int `json:"equal"` // apart from the Ignored paths
	Different int `json:"different"`
	// Volatile keys cannot be compared, because their whole value differs between two runs of the live code.
	Volatile int `json:"volatile"`
	Failed   int `json:"failed"`  // with the new code only
	Skipped  int `json:"skipped"` // the live code fails too, or the key cannot be loaded now
	LostTags int `json:"lostTags"`
	// OfCallers counts the entries that were not drawn, because only their callers have the headers to load them.
	OfCallers int `json:"ofCallers"`

	// The rest is data, so it needs the read scope. The maps count keys by path.
	Differences map[string]int `json:"differences,omitempty"`
	Ignored     map[string]int `json:"ignored,omitempty"`
	Examples    []Example      `json:"examples,omitempty"`
}

// Example is a failure of the new code, or the first difference of a key.
type Example struct {
	Key   Bytes  `json:"key"`
	Path  string `json:"path,omitempty"`
	Live  string `json:"live,omitempty"` // see excerpt
	New   string `json:"new,omitempty"`
	Error string `json:"error,omitempty"`
	Stack string `json:"stack,omitempty"`
}

// Draw chooses the keys.
func (s *Sample) Draw(ctx context.Context, in verify.L1) error {
	keys, ofCallers, err := verify.Sample(ctx, in, s.Size)
	rand.Shuffle(len(keys), func(i, j int) { keys[i], keys[j] = keys[j], keys[i] }) // the time may not suffice for all
	s.mu.Lock()
	defer s.mu.Unlock()
	s.keys = keys
	s.summary = &Summary{Drawn: len(keys), OfCallers: ofCallers, Differences: map[string]int{}, Ignored: map[string]int{}}
	return err
}

// Progress returns how many of the drawn keys are finished. It may be called at any time.
func (s *Sample) Progress() (sampled, drawn int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.summary == nil {
		return 0, 0
	}
	return s.summary.Sampled, s.summary.Drawn
}

// RunSample loads the drawn keys with both versions, and fails if the new code must not go live.
func (r *Report) RunSample(ctx context.Context, p policy.Policy, candidate loader.Loader) error {
	c := comparison{r.Sample, p, r.Live, candidate, time.NewTicker(time.Second / time.Duration(r.Sample.Rate))}
	defer c.pace.Stop()
	starting, cancel := context.WithTimeout(ctx, maxSampleTime)
	defer cancel()
	verify.Each(starting, c.keys, func(key string) { c.record(c.compare(ctx, key)) })
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	summary := *c.summary
	if !r.withValues {
		summary.Differences, summary.Ignored, summary.Examples = nil, nil, nil
	}
	r.Summary = &summary
	return r.judge(summary)
}

// judge quotes no key and no error of a load, because its texts also reach callers without the read scope.
func (r *Report) judge(s Summary) error {
	if s.LostTags > 0 {
		r.warn(fmt.Sprintf("for %d of %d sampled keys, "+lostTagsWarning, s.LostTags, s.Sampled))
	}
	if s.Sampled < s.Drawn {
		r.warn(fmt.Sprintf("the sample stopped after %v, at %d of %d keys; raise the rate to cover more", maxSampleTime, s.Sampled, s.Drawn))
	}
	const nothing = "the sample compared nothing, because no cached key has a stable result with the live code; read some keys first, or name keys to try"
	switch {
	case s.Failed > 0:
		return fmt.Errorf("the new code fails on %d of %d sampled keys, which the live code loads", s.Failed, s.Sampled)
	case s.Different > 0 && r.Sample.Same:
		return fmt.Errorf("the new code returns other results for %d of %d sampled keys; if that is intended, do not ask for the same results", s.Different, s.Sampled)
	case s.Equal+s.Different == 0 && r.Sample.Same:
		return errors.New(nothing)
	case s.Equal+s.Different == 0:
		r.warn(nothing)
	}
	return nil
}

// comparison calls the loaders directly, so the cache stores nothing, and its backoff and breaker see nothing.
type comparison struct {
	*Sample
	policy          policy.Policy
	live, candidate loader.Loader // live is nil without such code
	pace            *time.Ticker
}

// finding is what became of one key. The zero value is that of an equal key.
type finding struct {
	isSkipped, isVolatile, hasLostTags bool
	differences, ignored               []string
	example                            *Example // of a different or a failed key
}

func (c comparison) load(ctx context.Context, l loader.Loader, key string) (Answer, error) {
	select {
	case <-ctx.Done():
		return Answer{}, context.Cause(ctx)
	case <-c.pace.C:
	}
	return answer(ctx, c.policy, l, key)
}

// compare runs the new code between two runs of the live code. What the clock or the source changes for the
// new code has therefore changed for the second run too.
func (c comparison) compare(ctx context.Context, key string) finding {
	canLoad := c.live != nil
	if canLoad && c.Prepare != nil {
		ctx, canLoad = c.Prepare(ctx, key)
	}
	if !canLoad {
		return finding{isSkipped: true}
	}
	before, err := c.load(ctx, c.live, key)
	if err != nil {
		return finding{isSkipped: true}
	}
	candidate, failure := c.load(ctx, c.candidate, key)
	if errors.Is(failure, loader.ErrHostResources) || errors.As(failure, new(*cache.OverloadedError)) { // no fault of the code
		return finding{isSkipped: true}
	}
	live := before.document(c.policy.Codec)
	changed := changesOf(live, candidate.document(c.policy.Codec))
	if failure == nil && len(changed) == 0 {
		return finding{}
	}
	after, err := c.load(ctx, c.live, key)
	if err != nil {
		return finding{isSkipped: true}
	}
	if failure != nil {
		return finding{example: &Example{Key: Bytes(key), Error: loader.Clean(failure.Error()), Stack: candidate.Stack}}
	}
	f := findingOf(key, changed, changesOf(live, after.document(c.policy.Codec)))
	lostAfter := lostTags(after, candidate)
	f.hasLostTags = slices.ContainsFunc(lostTags(before, candidate), func(tag Bytes) bool { return slices.Contains(lostAfter, tag) })
	return f
}

// findingOf leaves out the changes that the live code shows by itself.
func findingOf(key string, changed, volatile changes) (f finding) {
	if _, ok := volatile[statusPath]; ok {
		return finding{isVolatile: true}
	}
	_, f.isVolatile = volatile[valuePath]
	for _, path := range slices.Sorted(maps.Keys(changed)) {
		d := changed[path]
		if volatile.explain(path, d.New) {
			f.ignored = append(f.ignored, shownPath(path))
			continue
		}
		f.differences = append(f.differences, shownPath(path))
		if f.example == nil {
			f.example = &Example{Key: Bytes(key), Path: shownPath(path), Live: excerpt(d.Old), New: excerpt(d.New)}
		}
	}
	return f
}

func (s *Sample) record(f finding) {
	s.mu.Lock()
	defer s.mu.Unlock()
	sum := s.summary
	sum.Sampled++
	switch {
	case f.isSkipped:
		sum.Skipped++
	case len(f.differences) > 0:
		sum.Different++
		sum.Examples = append(sum.Examples, *f.example)
	case f.example != nil:
		sum.Failed++
		sum.Examples = slices.Insert(sum.Examples, 0, *f.example) // failures matter most
	case f.isVolatile:
		sum.Volatile++
	default:
		sum.Equal++
	}
	sum.Examples = sum.Examples[:min(len(sum.Examples), maxExamples)]
	if f.hasLostTags {
		sum.LostTags++
	}
	countPaths(sum.Differences, f.differences)
	countPaths(sum.Ignored, f.ignored)
}

func countPaths(counts map[string]int, paths []string) {
	for _, path := range paths {
		if counts[path] > 0 || len(counts) < maxPaths {
			counts[path]++
		}
	}
}
