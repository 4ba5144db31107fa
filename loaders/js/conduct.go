package js

import (
	"maps"
	"math/rand/v2"
	"sync"
	"time"
)

const (
	// A namespace stays in workers of its own for one of these terms. The term doubles each time
	// that it has to move again, up to maxTerm.
	computingTerm = time.Minute
	failureTerm   = 10 * time.Minute
	maxTerm       = time.Hour
	// maxStrikes is how many failures of shared workers a namespace may be involved in.
	maxStrikes = 3
	// suspectGroups is how many groups the namespaces of a failed worker are divided into.
	suspectGroups = 4
	// Calls that use more CPU time than slowCall delay their neighbors noticeably. They may use
	// 1/strainDivisor of a core, and maxStrain beyond that.
	slowCall      = 5 * time.Millisecond
	strainDivisor = 10
	maxStrain     = 250 * time.Millisecond
)

// conduct decides which namespaces may share workers. It goes by their names, so a namespace
// does not clear its record with a new deployment, or by being closed and opened.
//
// The engine cannot attribute memory, so a worker's failure has several suspects. Their calls
// run again in dedicated workers, where the one at fault usually fails again. If it does not, the
// suspects are spread over separate workers, and those that keep being involved move out. Guilty or
// not, a namespace is therefore interrupted at most maxStrikes times before it is left alone.
type conduct struct {
	mu      sync.RWMutex
	records map[string]*record
	pruned  time.Time
}

// record is one namespace's recent history.
type record struct {
	updated     time.Time
	term        time.Duration
	aloneUntil  time.Time
	strikes     int
	group       int // among the suspects, from 1
	suspectedAt time.Time
	strainUntil time.Time // when the time that slow calls have used is paid off
}

// placement returns whether the namespace may share a worker, and with which group.
func (c *conduct) placement(namespace string) (group int, shares bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	r := c.records[namespace]
	if r == nil {
		return 0, true
	}
	if time.Since(r.suspectedAt) < failureTerm {
		group = r.group
	}
	return group, !time.Now().Before(r.aloneUntil)
}

// The following methods return the term if the namespace has to move now, and otherwise 0.

// exclude keeps a namespace out of shared workers for at least the given term.
func (c *conduct) exclude(namespace string, term time.Duration) time.Duration {
	return c.update(namespace, func(*record) time.Duration { return term })
}

// suspect records that a namespace had calls or state in a shared worker that failed.
func (c *conduct) suspect(namespace string) time.Duration {
	return c.update(namespace, func(r *record) time.Duration {
		if time.Since(r.suspectedAt) >= failureTerm {
			r.strikes = 0
		}
		r.suspectedAt, r.group = time.Now(), 1+rand.IntN(suspectGroups)
		if r.strikes++; r.strikes < maxStrikes {
			return 0
		}
		return failureTerm
	})
}

// charge records the CPU time of a call in a shared worker.
func (c *conduct) charge(namespace string, cpu time.Duration) time.Duration {
	if cpu <= slowCall {
		return 0
	}
	return c.update(namespace, func(r *record) time.Duration {
		debt := max(time.Until(r.strainUntil), 0) + min(cpu, 2*maxStrain)*strainDivisor
		if r.strainUntil = time.Now().Add(debt); debt <= maxStrain*strainDivisor {
			return 0
		}
		return computingTerm
	})
}

// update changes a record, and excludes the namespace if change returns a term.
func (c *conduct) update(namespace string, change func(*record) time.Duration) (moved time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	if now.Sub(c.pruned) > time.Minute {
		c.pruned = now
		maps.DeleteFunc(c.records, func(_ string, r *record) bool { return now.Sub(r.updated) > 2*maxTerm })
	}
	r := c.records[namespace]
	if r == nil {
		if r = (&record{}); c.records == nil {
			c.records = map[string]*record{}
		}
		c.records[namespace] = r
	}
	r.updated = now
	term := change(r)
	if term == 0 {
		return 0
	}
	if r.term = max(r.term, term); !now.Before(r.aloneUntil) {
		if !r.aloneUntil.IsZero() {
			r.term = min(2*r.term, maxTerm)
		}
		moved = r.term
	}
	r.aloneUntil = now.Add(r.term)
	return moved
}
