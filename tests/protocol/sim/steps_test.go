package sim

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/cocache/cocache/tests/protocol/sim/checker"
)

func stepName(i int) string { return fmt.Sprint("step ", i) }

// take does a step, as far as there is somebody to do it.
func (w *world) take(i int, s step) {
	p := w.in(s.process)
	if p == nil {
		return
	}
	moment := w.dice.short(stepName(i))
	w.note("%s: process %d, %s", stepName(i), p.number, s)
	switch s.do {
	case get:
		w.get(p, s.namespace, s.keys[0])
	case getInHaste:
		w.getInHaste(p, s.namespace, s.keys[0], 100*moment)
	case getAgain:
		for until := w.now() + s.lasts; w.now() < until && !p.isEnding(); {
			w.get(p, s.namespace, s.keys[0])
			time.Sleep(s.lasts/20 + moment)
		}
	case getAll:
		w.getAll(p, s.namespace, s.keys)
	case peek:
		w.peek(p, s.namespace, s.keys[0])
	case changeAndPut, putAll, changeAndInvalidate, invalidateAll:
		w.write(p, s, stepName(i), moment)
	case clearLocal:
		w.clear(p, s.namespace)
	case evict:
		w.evict(p, s.namespace, s.keys)
	default:
		w.strike(p, s)
	}
}

// clear drops what a process has of a namespace, so that it asks Redis.
func (w *world) clear(p *process, namespace int) {
	p.caches[namespace].ClearLocal()
	w.namespaces[namespace].Reset(p.number, w.now(), w.now())
}

// evict removes all that it may of some keys, as a full cache would. It also tries that on a store, as an
// instance might that takes it for a cache.
func (w *world) evict(p *process, namespace int, keys []string) {
	n, settings := w.namespaces[namespace], w.policies[namespace]
	if n.Sole() {
		settings.Type = policy.Cache
	}
	_, err := cache.EvictFrom(ctx, p.client.Namespace(n.name, p.nodes[namespace]), settings, keys, cache.Eviction{Free: math.MaxInt64})
	if err != nil && w.calm {
		w.failed("process %d evicts from %s: %v", p.number, n.name, err)
	}
}

// get reads one key.
func (w *world) get(p *process, namespace int, key string) {
	began := w.now()
	found, err := p.caches[namespace].Get(ctx, key)
	w.judge(p, namespace, key, began, found, err, true)
}

// getInHaste reads one key and does not wait for long.
func (w *world) getInHaste(p *process, namespace int, key string, patience time.Duration) {
	began := w.now()
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if found, err := p.caches[namespace].Get(ctx, key); !errors.Is(err, context.DeadlineExceeded) {
		w.judge(p, namespace, key, began, found, err, true)
	}
}

func (w *world) getAll(p *process, namespace int, keys []string) {
	began := w.now()
	for i, item := range p.caches[namespace].GetAll(ctx, keys) {
		w.judge(p, namespace, keys[i], began, item.Lookup, item.Err, false)
	}
}

func (w *world) peek(p *process, namespace int, key string) {
	began := w.now()
	found, err := p.caches[namespace].Peek(ctx, key)
	if err == nil && found.Kind == cache.Unpopulated {
		w.namespaces[namespace].Answered(checker.Answer{Instance: p.number, Key: key, Began: began, Ended: w.now(), Version: checker.Nothing})
		return
	}
	w.judge(p, namespace, key, began, found, err, true)
}

// judge hands an answer to the checker.
func (w *world) judge(p *process, namespace int, key string, began checker.Moment, found cache.Lookup, err error, alone bool) {
	n := w.namespaces[namespace]
	a := checker.Answer{Instance: p.number, Key: key, Began: began, Ended: w.now(), Alone: alone}
	var damaged *cache.CorruptError
	if errors.As(err, &damaged) {
		w.count("read: damaged")
		a.Version = checker.Damaged
		n.Answered(a)
		return
	}
	if err != nil {
		if !w.excuses(p, err) {
			w.failed("process %d reads %s %q: %v", p.number, n.name, key, err)
		}
		return
	}
	if found.Degraded == cache.RedisDown && w.isWell() {
		w.failed("process %d reads %s %q past a redis that is well", p.number, n.name, key)
	}
	var ever bool
	if a.Version, ever = n.says(key, found); !ever {
		w.failed("process %d reads %s %q: %s %q, which it never was", p.number, n.name, key, found.Kind, found.Value)
	}
	switch found.Source {
	case cache.FromL2:
		a.Where = checker.Local
	case cache.FromStale:
		a.Where = checker.Stale
	}
	if p.wasQueued(n, key) && p.isEnding() { // only a closing process may give up
		n.Forgive(p.number, key)
	}
	w.note("process %d read %s %q since %v: version %d, from %v", p.number, n.name, key, began, a.Version, found.Source)
	n.Answered(a)
}

// isWell reports whether nothing may fail: in a calm history, or some time after all
// faults have ended.
func (w *world) isWell() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.calm || w.well
}

// excuses reports whether a read may fail so: because its loader did or took too long,
// because Redis is away and nobody loads, or because its process is being closed.
func (w *world) excuses(p *process, err error) bool {
	var late *cache.LoadTimeoutError
	var full *cache.OverloadedError
	var unread *cache.ReadError
	switch {
	case w.isWell():
		return false
	case errors.Is(err, errSource), errors.As(err, &late), errors.As(err, &full), errors.As(err, &unread):
		return true
	default:
		return errors.Is(err, cache.ErrClosed) && p.isEnding()
	}
}
