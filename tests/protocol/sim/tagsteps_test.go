package sim

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/cocache/cocache/tests/support/wire"
)

var (
	tagKeys  = []string{"a", "b", "c"}
	tagNames = []string{"x", "y", "z"}
)

const flagFact = flagsNS + "/flag"

// step performs one random action.
func (i *tagInstance) step(r *rand.Rand, keys []string) {
	namespace, key := pick(r, baseNS, derivedNS), pick(r, keys...)
	if i.prefixes && r.IntN(4) == 0 {
		i.prefixStep(r, namespace, key, keys)
		return
	}
	n := r.IntN(40)
	if changesTag := n >= 24 && n < 30; changesTag && !i.policies[namespace].Tags {
		namespace = baseNS
	}
	switch {
	case n < 13:
		i.read("get", namespace, key, cache.Want{})
	case n < 16:
		for range 4 {
			i.read("get", namespace, key, cache.Want{})
			time.Sleep(duration(r, time.Second))
		}
	case n < 20:
		i.getAll(namespace, keys)
	case n < 21:
		i.read("peek", namespace, key, cache.Want{Held: true})
	case n < 23:
		i.read("latest", namespace, key, cache.Want{MaxAge: policy.Off})
	case n < 24:
		i.read("forced reload", namespace, key, cache.Want{Anew: true})
	case n < 27:
		tag := pick(r, tagNames...)
		for range pick(r, 1, 1, 1, 12) { // more expiries than a tag has records of
			i.change(expiringWrite, namespace+"#"+tag, func() cache.Invalidation { return i.caches[namespace].ExpireTags(ctx, []string{tag})[0] })
		}
	case n < 30:
		tag := pick(r, tagNames...)
		i.change("tag", namespace+"#"+tag, func() cache.Invalidation { return i.caches[namespace].InvalidateTags(ctx, []string{tag})[0] })
	case n < 32:
		i.change("key", namespace+"/"+key, func() cache.Invalidation { return i.caches[namespace].InvalidateAll(ctx, []string{key})[0] })
	case n < 33:
		i.change("key", baseNS+"/"+key, func() cache.Invalidation { return i.put(r, key) })
	case n < 34:
		i.setFlag()
	case n < 36:
		i.evict(r)
	case n < 37:
		goal := cache.Eviction{Free: 1000 * int64(slices.Index(keys, key))}
		freed, _ := i.keyspaces[namespace].Evict(ctx, i.keys, goal) // it may fail like any other command
		i.note("instance %d freed %+v of %s", i.number, freed, namespace)
		if freed.Bytes > freed.EvictedBytes {
			i.count("dead entry freed")
		}
		if freed.EvictedBytes > 0 {
			i.count("valid entry evicted")
		}
	case n < 38:
		i.mu.Lock()
		i.originDown = time.Now().Add(duration(r, 10*time.Second))
		i.mu.Unlock()
		i.count("origin outage")
	case !i.faulty:
	case n < 39:
		i.note("instance %d loses connections", i.number)
		i.wire.Cut(pick(r, wire.Feed, wire.Commands))
	default:
		i.note("instance %d loses Redis", i.number)
		i.wire.Down(errAway)
		i.wire.Cut(pick(r, wire.All, wire.Commands))
		time.Sleep(duration(r, 2*time.Second))
		i.wire.Down(nil)
	}
}

func (i *tagInstance) read(route, namespace, key string, want cache.Want) {
	i.count("route: " + route)
	began := time.Now()
	found, err := i.caches[namespace].Read(ctx, key, want)
	if err == nil && found.Kind != cache.Unpopulated {
		i.judge(answer{found, i.number, namespace, key, began, want.Anew || want.MaxAge != 0})
	}
}

func (i *tagInstance) getAll(namespace string, keys []string) {
	i.count("route: get all")
	began := time.Now()
	for k, item := range i.caches[namespace].GetAll(ctx, keys) {
		if item.Err == nil {
			i.judge(answer{item.Lookup, i.number, namespace, keys[k], began, false})
		} else if i.settled.Load() && !errors.As(item.Err, new(*loader.Error)) { // an open circuit breaker admits one load
			i.violate("instance %d cannot read %s/%s after all faults have ended: %v", i.number, namespace, keys[k], item.Err)
		}
	}
}

// change commits the next version of a fact, and then tells the cache.
func (i *tagInstance) change(kind, fact string, invalidate func() cache.Invalidation) {
	i.writer <- struct{}{}
	defer func() { <-i.writer }()
	i.mu.Lock()
	i.source[fact]++
	version := i.source[fact]
	i.mu.Unlock()
	i.note("instance %d changes %s to %d", i.number, fact, version)
	began := time.Now()
	result := invalidate()
	i.note("instance %d invalidated %s: %+v", i.number, fact, result)
	if result.Err != nil { // a failed write promises nothing
		return
	}
	i.count("invalidated: " + kind)
	if result.Queued {
		i.count("invalidation queued")
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	isExpiry := kind == expiringWrite && !result.Queued // the queue has only invalidations
	i.invalidations = append(i.invalidations, invalidation{fact, version, i.number, began, time.Now(), !result.Queued, isExpiry})
}

func (i *tagInstance) put(r *rand.Rand, key string) cache.Invalidation {
	res := i.record(i.readSource(r, baseNS, key))
	if i.caches[baseNS].Put(ctx, key, res.Value, cache.PutOptions{Tags: cache.NewTags(res.Tags...)}) != nil {
		return i.caches[baseNS].InvalidateAll(ctx, []string{key})[0]
	}
	if len(res.Tags) > 0 {
		i.count("put with tags")
	}
	return cache.Invalidation{}
}

// setFlag writes the store. Its value is the fact's version, and it is absent at version 0.
func (i *tagInstance) setFlag() {
	i.change("store key", flagFact, func() cache.Invalidation {
		i.mu.Lock()
		version := i.source[flagFact]
		i.mu.Unlock()
		_, err := i.flags.Put(ctx, "flag", []byte(strconv.Itoa(version)), cache.PutOptions{})
		return cache.Invalidation{Err: err}
	})
}

// readSource reads a row and the rows behind some tags, which differ from load to load.
func (h *tagHistory) readSource(r *rand.Rand, namespace, key string) (f facts, tags []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f = facts{namespace + "/" + key: h.source[namespace+"/"+key]}
	for n := 0; h.prefixes && n <= len(key); n++ {
		fact := namespace + prefixMark + key[:n]
		f[fact] = h.source[fact]
	}
	for _, tag := range tagNames {
		if fact := namespace + "#" + tag; r.IntN(2) == 0 && h.policies[namespace].Tags {
			f[fact], tags = h.source[fact], append(tags, tag)
		}
	}
	return f, tags
}

type tagLoader struct {
	*tagInstance
	namespace string
}

type tagBatchLoader struct{ tagLoader }

func (i *tagInstance) loader(namespace string, batches bool) loader.Loader {
	if batches {
		return tagBatchLoader{tagLoader{i, namespace}}
	}
	return tagLoader{i, namespace}
}

func (l tagLoader) Load(ctx context.Context, req loader.Request) (loader.Result, error) {
	if req.Background {
		l.count("load: background")
	}
	r := l.roll("load " + l.namespace + req.Key)
	time.Sleep(duration(r, 10*time.Millisecond))
	f, tags := l.readSource(r, l.namespace, req.Key)
	l.note("instance %d loads %s/%s: %v", l.number, l.namespace, req.Key, f)
	if l.namespace == derivedNS {
		if !l.policies[derivedNS].Tags {
			l.count("load: inputs without tags")
		}
		if err := l.readInputs(ctx, r, req.Key, f); err != nil {
			return loader.Result{}, err
		}
	}
	longest := pick(r, 10*time.Millisecond, 10*time.Millisecond, 50*time.Millisecond, 500*time.Millisecond)
	if l.faulty && r.IntN(30) == 0 {
		longest = tagLoadTimeout * 3 / 2
	}
	if l.settled.Load() {
		longest = time.Millisecond
	}
	time.Sleep(duration(r, longest))
	l.mu.Lock()
	down := time.Now().Before(l.originDown) && !l.healed.Load()
	l.mu.Unlock()
	if down {
		return loader.Result{}, errSource
	}
	res := l.record(f, tags)
	if res.NoStore = r.IntN(20) == 0; r.IntN(8) == 0 {
		res.Status, res.Value = loader.Absent, nil
	}
	return res, nil
}

// readInputs adds the facts of other keys: of the base namespace, of the store, and of an
// earlier derived key, which makes a chain.
func (l tagLoader) readInputs(ctx context.Context, r *rand.Rand, key string, f facts) error {
	var items []cache.Item
	if r.IntN(2) == 0 {
		items = l.caches[baseNS].GetAll(ctx, l.keys[:1+r.IntN(2)])
	} else {
		input := l.caches[baseNS]
		if key != l.keys[0] && r.IntN(2) == 0 {
			input = l.caches[derivedNS]
		}
		found, err := input.Get(ctx, l.keys[0])
		if err == cache.ErrRecursion { // the key is in this loader call's batch
			return nil
		}
		items = append(items, cache.Item{Lookup: found, Err: err})
	}
	for _, item := range items {
		if item.Err != nil {
			return item.Err
		}
		if item.Lookup.Source == cache.FromStale {
			l.violate("a loader got a stale value")
		}
		f.merge(l.outcomeOf(item.Lookup).facts)
	}
	if r.IntN(2) == 0 {
		return nil
	}
	flag, err := l.flags.Get(ctx, "flag")
	if err != nil {
		return err
	}
	version, _ := strconv.Atoi(flag.Value) // 0 while it is absent
	f.merge(facts{flagFact: version})
	return nil
}

func (l tagBatchLoader) LoadAll(ctx context.Context, reqs []loader.Request) ([]loader.Outcome, error) {
	l.count("load: batch")
	outcomes := make([]loader.Outcome, len(reqs))
	for k, req := range reqs {
		outcomes[k].Result, outcomes[k].Err = l.Load(ctx, req)
	}
	return outcomes, nil
}
