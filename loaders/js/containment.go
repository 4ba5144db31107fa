package js

import (
	"hash/maphash"
	"slices"
	"time"

	"github.com/cocache/cocache/loaders/child"
	"github.com/cocache/cocache/runtime/loader"
)

const (
	// maxDensity is the most calls that share an instance.
	maxDensity = 64
	// densityDivisor is by how much fewer calls share a worker after one ran out of memory.
	densityDivisor = 8
	// densityRecovery is the time in which a reduced density doubles.
	densityRecovery = 10 * time.Second
	// maxQuarantined is how many bad keys a namespace remembers.
	maxQuarantined = 1024
)

// density is how many calls may share an instance. The zero value allows maxDensity.
type density struct {
	reduced int
	since   time.Time
}

func (d *density) limit() int {
	for d.reduced > 0 && d.reduced < maxDensity {
		if time.Since(d.since) < densityRecovery {
			return d.reduced
		}
		d.reduced, d.since = 2*d.reduced, d.since.Add(densityRecovery)
	}
	return maxDensity
}

func (d *density) reduce(calls int) { *d = density{max(1, min(calls, d.limit())), time.Now()} }

// quarantine holds hashes of the keys whose last call looped, ran out of memory or crashed.
// Their calls run alone until one ends normally.
type quarantine map[uint64]bool

var keySeed = maphash.MakeSeed()

func (q quarantine) contains(requests []loader.Request) bool {
	return slices.ContainsFunc(requests, func(r loader.Request) bool { return q[maphash.String(keySeed, r.Key)] })
}

// add evicts arbitrary keys when the quarantine is full.
func (q quarantine) add(requests []loader.Request) {
	for _, r := range requests {
		for old := range q {
			if len(q) < maxQuarantined {
				break
			}
			delete(q, old)
		}
		q[maphash.String(keySeed, r.Key)] = true
	}
}

func (q quarantine) remove(requests []loader.Request) {
	for _, r := range requests {
		delete(q, maphash.String(keySeed, r.Key))
	}
}

// crashes are those since a call last came to its end. The first costs nothing
// but a new worker; from the second on there are pauses.
type crashes struct {
	seen    bool
	backoff child.Backoff
	resume  time.Time
}

func (c *crashes) count(now time.Time) {
	if c.seen {
		c.resume = now.Add(c.backoff.Ended(0))
	}
	c.seen = true
}
