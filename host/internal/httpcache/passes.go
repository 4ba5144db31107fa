package httpcache

import (
	"sync/atomic"

	"github.com/cocache/cocache/internal/httploader"
	"github.com/cocache/cocache/runtime/cache"
)

// Passes counts the requests whose responses were not cached. All versions of a namespace share it.
type Passes struct {
	byReason [httploader.ReasonCount]atomic.Uint64
}

// Snapshot returns the counts by the names of the reasons that have occurred, or nil if none has.
func (p *Passes) Snapshot() (counts map[string]uint64) {
	for reason := range httploader.Reasons() {
		if n := p.byReason[reason].Load(); n > 0 {
			if counts == nil {
				counts = map[string]uint64{}
			}
			counts[reason.String()] = n
		}
	}
	return counts
}

// countPass counts a request that the origin answers. A read is then no hit, whichever entries it has found.
func (p *Proxy) countPass(reason httploader.Reason) {
	p.passes.byReason[reason].Add(1)
	if reason != httploader.ReasonMethod {
		p.cache.CountRead(&cache.Lookup{Kind: cache.Value, Source: cache.FromLoader}, nil)
	}
}
