package l2

import (
	"sync"
	"sync/atomic"

	"github.com/maypok86/otter/v2"
)

// lazyCache is an otter cache that is created by the first Set. An empty one takes 5 KB, and
// most namespaces of a large configuration are never read.
type lazyCache struct {
	cache  atomic.Pointer[otter.Cache[string, *Copy]]
	shrunk atomic.Bool // the budget has lowered the cache's maximum; written with mu held

	mu      sync.Mutex // held to create the cache
	maximum uint64     // guarded by mu
	tier    *Tier      // supplies the other options
}

func (l *lazyCache) create() *otter.Cache[string, *Copy] {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.cache.Load() == nil {
		o := l.tier.options()
		o.MaximumWeight = l.maximum
		l.cache.Store(otter.Must(o))
	}
	return l.cache.Load()
}

func (l *lazyCache) SetMaximum(weight uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.maximum = weight
	if c := l.cache.Load(); c != nil {
		c.SetMaximum(weight)
	}
}

func (l *lazyCache) Set(key string, value *Copy) {
	c := l.cache.Load()
	if c == nil {
		c = l.create()
	}
	c.Set(key, value)
}

func (l *lazyCache) Invalidate(key string) {
	if c := l.cache.Load(); c != nil {
		c.Invalidate(key)
	}
}

func (l *lazyCache) EstimatedSize() int {
	if c := l.cache.Load(); c != nil {
		return c.EstimatedSize()
	}
	return 0
}

func (l *lazyCache) StopAllGoroutines() {
	if c := l.cache.Load(); c != nil {
		c.StopAllGoroutines()
	}
}
