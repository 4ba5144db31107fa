package cache

// This file keeps reads away from both tiers while invalidations from a source, such as a
// database's commit log, are overdue.

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/runtime/explain"
	"github.com/cocache/cocache/runtime/l2"
	"github.com/cocache/cocache/runtime/policy"
)

// clockOrigin turns times into integers on the monotonic clock.
var clockOrigin = time.Now()

// Watermark is the time before which every change of a source has been invalidated. Whoever
// applies the changes advances it. If that stops for any reason, the lag grows by itself.
//
// The zero Watermark is unknown, which exceeds every limit. It is safe for concurrent use.
type Watermark struct {
	at atomic.Int64 // since clockOrigin; 0 if unknown
}

// Advance records that every change before t has been invalidated. It never moves backwards.
func (w *Watermark) Advance(t time.Time) {
	next := int64(t.Sub(clockOrigin))
	for at := w.at.Load(); (at == 0 || at < next) && !w.at.CompareAndSwap(at, next); {
		at = w.at.Load()
	}
}

// Lag returns the watermark's age. It reports false before the first Advance.
func (w *Watermark) Lag() (lag time.Duration, known bool) {
	at := time.Duration(w.at.Load())
	if at == 0 {
		return 0, false
	}
	return time.Since(clockOrigin) - at, true
}

// LagLimit is how far a cache lets the invalidations from one source fall behind. Beyond it, reads
// use neither tier: they call the loader, or report Unpopulated if there is none.
type LagLimit struct {
	Source    string // for messages, such as "database main"
	Watermark *Watermark
	Max       time.Duration
	Fail      bool // reads return a *LagError instead
}

// LagError means that a read was refused because of a LagLimit.
type LagError struct {
	Source string
	Max    time.Duration
}

func (e *LagError) Error() string {
	return fmt.Sprintf("invalidations from %s may be further behind than max-lag = %s", e.Source, policy.Text(e.Max))
}

// lagLimits checks limits against the clock reading that an L2 hit already has.
type lagLimits struct {
	limits []LagLimit
	offset time.Duration // from clockOrigin to the start of L2's clock
}

func newLagLimits(limits []LagLimit, now l2.Instant) lagLimits {
	return lagLimits{limits, time.Since(clockOrigin) - time.Duration(now)}
}

// exceeded returns a limit that is exceeded, preferring one that fails reads, or nil.
func (g *lagLimits) exceeded(now l2.Instant) (worst *LagLimit) {
	for i := range g.limits {
		l := &g.limits[i]
		at := time.Duration(l.Watermark.at.Load())
		if (at == 0 || g.offset+time.Duration(now)-at > l.Max) && (worst == nil || l.Fail) {
			worst = l
		}
	}
	return worst
}

// lagging is exceeded for callers that have not read the clock.
func (c *Cache) lagging() *LagLimit {
	if len(c.lag.limits) == 0 {
		return nil
	}
	return c.lag.exceeded(c.l2.Now())
}

func (l *LagLimit) err() error { return &LagError{l.Source, l.Max} }

// divertIfLagging takes the place of step 3 while a limit is exceeded, and reports whether it did.
func (l *load) divertIfLagging() bool {
	limit := l.lagging()
	switch {
	case limit == nil:
		return false
	case limit.Fail, l.mode == modeRefresh:
		l.finish(Lookup{}, limit.err())
	case l.source() == nil:
		l.finish(Lookup{Kind: Unpopulated}, nil)
	default:
		l.takeStamp()
		l.markSent(l.l2.Now())
		l.bypass(MaxLagExceeded)
	}
	return true
}

// explainLag corrects an explanation while a limit is exceeded.
func (c *Cache) explainLag(e explain.Explanation) explain.Explanation {
	switch limit := c.lagging(); {
	case limit == nil:
	case limit.Fail:
		e.Next = explain.Next{Where: "error", Why: limit.err().Error()}
	case c.loader == nil:
		e.Next = explain.Next{Where: "none", Why: limit.err().Error() + ", and the namespace has no loader"}
	default:
		e.Next = explain.Next{Where: "loader", Why: limit.err().Error() + "; a read bypasses the cache"}
	}
	return e
}
