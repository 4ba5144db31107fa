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

	peak atomic.Int64 // about the most entries that cache has had

	// writing is held for reading while an entry is added or replaced, so that none goes into a released cache.
	writing sync.RWMutex

	mu      sync.Mutex // held to create or release the cache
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
	l.writing.RLock()
	defer l.writing.RUnlock()
	c := l.cache.Load()
	if c == nil {
		c = l.create()
	}
	c.Set(key, value)
}

// otter's table of frequencies keeps about 10 bytes for each entry that it has ever had room for, and no
// budget counts them. A cache is therefore released once it has 1/sparseDivisor of a large peak.
const (
	largePeak     = 20_000
	sparseDivisor = 16
)

// notePeak must precede the removal of many entries.
func (l *lazyCache) notePeak() { l.peak.Store(max(l.peak.Load(), int64(l.EstimatedSize()))) }

// releaseIfSparse drops the cache with its remaining entries. The next Set creates another.
func (l *lazyCache) releaseIfSparse() {
	if peak := l.peak.Load(); peak < largePeak || int64(l.EstimatedSize()) > peak/sparseDivisor {
		return
	}
	l.writing.Lock()
	l.mu.Lock()
	old := l.cache.Swap(nil)
	l.shrunk.Store(false)
	l.peak.Store(0)
	l.mu.Unlock()
	l.writing.Unlock()
	if old != nil {
		old.InvalidateAll() // which returns their bytes to the budget
		old.StopAllGoroutines()
	}
}

func (l *lazyCache) Invalidate(key string) {
	if c := l.cache.Load(); c != nil {
		c.Invalidate(key)
	}
}

func (l *lazyCache) InvalidateAll() {
	if c := l.cache.Load(); c != nil {
		c.InvalidateAll()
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
