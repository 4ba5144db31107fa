// Package join is the type join: a view over two namespaces.
//
// A read takes the left value, derives from it the key of the right one, and
// answers with both, each as its own namespace gives it. Nothing is stored here: each
// side keeps its own guarantees, and a change of one shows as soon as its namespace
// shows it. It is no snapshot: the sides are read one after the other, so they may never
// have been true together.
//
// The context of a read goes to both sides, so that a loader which reads a join of the
// key that it is loading is refused, as it is by package cache.
package join

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
)

// Reader is a side: a namespace of JSON values.
type Reader interface {
	Read(ctx context.Context, key string, w cache.Want) (cache.Lookup, error)
	GetAll(ctx context.Context, keys []string) []cache.Item
}

// Invalidator is a left side whose values are copies.
type Invalidator interface {
	InvalidateAll(ctx context.Context, keys []string) []cache.Invalidation
}

// Options of a join. Only MaxBatchBytes is optional.
type Options struct {
	Left  Reader // whose keys are the join's
	Right Reader
	On    On
	// MaxBatchBytes limits the values that one GetAll joins; 0 means no limit.
	MaxBatchBytes int64
}

// Join is an open join. It has nothing to close.
type Join struct {
	left  Reader
	right Reader
	on    On

	maxBatchBytes int64
}

// New makes a join of two open namespaces.
func New(o Options) *Join {
	return &Join{left: o.Left, right: o.Right, on: o.On, maxBatchBytes: cmp.Or(o.MaxBatchBytes, math.MaxInt64)}
}

// Error: the left value leads to no key that the right side can take. That is the
// fault of neither the reader nor a loader.
type Error struct{ Message string }

func (e *Error) Error() string { return "join: " + e.Message }

// ErrOnlyCopy: an invalidation would remove the only copy of a value.
var ErrOnlyCopy = errors.New("the left side of the join is a store, not a cache: delete the key there")

// errUnpopulated: the right side has no value and nobody to ask for one, so that it is
// not known whether there is one.
var errUnpopulated = errors.New("the right side of a join is not populated")

// Get reads left, then right. The value is {"left":…,"right":…} with the bytes of both,
// null for a right side that there is not. A left key without a value is answered as left
// does; a right one that is not populated is a *cache.ReadError. What is told of the
// answer holds for both sides: the shorter life, and every mark of either.
//
// Errors are *Error, what On returned, and those of either side.
func (j *Join) Get(ctx context.Context, key string) (cache.Lookup, error) {
	return j.read(ctx, key, cache.Want{})
}

// Peek is Get of what the sides hold; it never loads. Unpopulated when either side does
// not hold its part.
func (j *Join) Peek(ctx context.Context, key string) (cache.Lookup, error) {
	return j.Read(ctx, key, cache.Want{Held: true})
}

// Read is Get, or with Want.Held Peek, for a reader who does not take every answer of
// either side.
func (j *Join) Read(ctx context.Context, key string, w cache.Want) (cache.Lookup, error) {
	found, err := j.read(ctx, key, w)
	if w.Held && errors.Is(err, errUnpopulated) {
		return cache.Lookup{Kind: cache.Unpopulated}, nil
	}
	return found, err
}

func (j *Join) read(ctx context.Context, key string, w cache.Want) (cache.Lookup, error) {
	left, err := content(j.left.Read(ctx, key, w))
	if err != nil || left.Kind != cache.Value {
		return unversioned(left), err
	}
	if !buffers.Count(ctx, len(left.Value)) { // the right side may take long
		return cache.Lookup{}, cache.TooMuch(j.maxBatchBytes)
	}
	since := time.Now()
	rightKey, ok, err := j.on(ctx, left.Value)
	if err != nil {
		return cache.Lookup{}, err
	}
	if !ok {
		return alone(left), nil
	}
	right, err := content(j.right.Read(ctx, rightKey, w))
	if !buffers.Count(ctx, len(right.Value)) {
		return cache.Lookup{}, cache.TooMuch(j.maxBatchBytes)
	}
	return joined(left, right, err, time.Since(since))
}

// GetAll reads the left side's keys together, then the derived ones, each once. A key
// that fails fails alone. The answer has one Item per key, in their order.
func (j *Join) GetAll(ctx context.Context, keys []string) []cache.Item {
	items := j.left.GetAll(ctx, keys)
	since := time.Now()
	wanted := j.derive(ctx, items)
	if len(wanted) == 0 {
		return items
	}
	rightKeys := slices.Sorted(maps.Keys(wanted))
	rights := j.right.GetAll(ctx, rightKeys)
	took, room := time.Since(since), j.maxBatchBytes
	for n, right := range rights {
		right.Lookup, right.Err = content(right.Lookup, right.Err)
		for _, i := range wanted[rightKeys[n]] {
			// Each item gets a copy of the right value, which all of them may have in common.
			size := len(items[i].Lookup.Value) + len(right.Lookup.Value)
			room -= int64(size)
			if room < 0 || !buffers.Count(ctx, size) {
				items[i] = cache.Item{Err: cache.TooMuch(j.maxBatchBytes)}
				continue
			}
			items[i].Lookup, items[i].Err = joined(items[i].Lookup, right.Lookup, right.Err, took)
		}
	}
	return items
}

// derive finishes the items that need no right side, and answers for each right key
// which ones do.
func (j *Join) derive(ctx context.Context, items []cache.Item) map[string][]int {
	wanted := map[string][]int{}
	for i, left := range items {
		left.Lookup, left.Err = content(left.Lookup, left.Err)
		if left.Err != nil || left.Lookup.Kind != cache.Value {
			items[i] = cache.Item{Lookup: unversioned(left.Lookup), Err: left.Err}
			continue
		}
		switch key, ok, err := j.on(ctx, left.Lookup.Value); {
		case err != nil:
			items[i] = cache.Item{Err: err}
		case ok:
			items[i], wanted[key] = left, append(wanted[key], i)
		default:
			items[i].Lookup = alone(left.Lookup)
		}
	}
	return wanted
}

// InvalidateAll drops keys of the left side; what the right side holds may belong to
// others. Where the left side is a store nothing is done: ErrOnlyCopy.
func (j *Join) InvalidateAll(ctx context.Context, keys []string) []cache.Invalidation {
	if left, ok := j.left.(Invalidator); ok {
		return left.InvalidateAll(ctx, keys)
	}
	return slices.Repeat([]cache.Invalidation{{Err: ErrOnlyCopy}}, len(keys))
}

// content reduces an HTTP response to its body, which must be JSON.
func content(found cache.Lookup, err error) (cache.Lookup, error) {
	if err != nil {
		return found, err
	}
	return found.Content(policy.JSON)
}

// unversioned is an answer without what names one side's value: a view has no versions.
func unversioned(found cache.Lookup) cache.Lookup {
	found.Version, found.Digest, found.ContentType, found.Derived = 0, "", "", nil
	return found
}

// alone is a left value without a right one.
func alone(left cache.Lookup) cache.Lookup {
	left = unversioned(left)
	left.Value = `{"left":` + left.Value + `,"right":null}`
	return left
}

// joined is a left value and what was found on the right, which took so long.
func joined(left, right cache.Lookup, err error, took time.Duration) (cache.Lookup, error) {
	switch {
	case err != nil:
		return cache.Lookup{}, refused(err)
	case right.Kind == cache.Absent:
		right.Value = "null"
	case right.Kind != cache.Value:
		return cache.Lookup{}, &cache.ReadError{Err: errUnpopulated}
	}
	return cache.Lookup{
		Kind: cache.Value,
		// Sources are in the order of their distance, and a stale one counts as the
		// farthest: the mark of either side is kept.
		Source:   max(left.Source, right.Source),
		Value:    `{"left":` + left.Value + `,"right":` + right.Value + `}`,
		TTL:      min(rest(left.TTL, took), right.TTL),
		LocalTTL: min(rest(left.LocalTTL, took), right.LocalTTL),
		Degraded: cmp.Or(left.Degraded, right.Degraded),
		StaleFor: max(left.StaleFor, right.StaleFor),
		Grace:    graceOf(left, right),
		Age:      max(left.Age, right.Age),
		PassedL2: left.PassedL2 || right.PassedL2,
		PassedL1: left.PassedL1 || right.PassedL1,
		Joined:   left.Joined || right.Joined,
		Waited:   left.Waited || right.Waited,
		StoredL1: left.StoredL1 || right.StoredL1,

		ExpiredL1: left.ExpiredL1 || right.ExpiredL1,
	}, nil
}

// graceOf returns why a side is an expired value. If a side was invalidated, the answer is
// marked as that instead.
func graceOf(left, right cache.Lookup) cache.Grace {
	invalidated := func(side cache.Lookup) bool { return side.Source == cache.FromStale && side.Grace == cache.NoGrace }
	if invalidated(left) || invalidated(right) {
		return cache.NoGrace
	}
	return cmp.Or(left.Grace, right.Grace)
}

// rest is what is left of a life some time later.
func rest(ttl, later time.Duration) time.Duration {
	if ttl == cache.Forever {
		return ttl
	}
	return max(ttl-later, 0)
}

// refused makes the join's fault of a right side that cannot take the derived key: the
// reader's own key was a good one.
func refused(err error) error {
	var invalid *cache.InvalidError
	var failure *loader.Error
	switch {
	case errors.As(err, &invalid):
		return &Error{"the right namespace rejected the derived key: " + invalid.Error()}
	case errors.As(err, &failure) && failure.Kind == loader.BadKey:
		return &Error{"the right namespace's loader rejected the derived key"}
	}
	return err
}
