// Package stats defines a namespace's counters and their metric labels. All zero
// values are ready for concurrent use.
package stats

import "sync/atomic"

// Leases counts lease events.
type Leases struct{ Granted, Waited, TakenOver, TimedOut, Released, Reclaimed atomic.Uint64 }

// Snapshot returns the counts by label.
func (c *Leases) Snapshot() map[string]uint64 {
	return map[string]uint64{
		"granted": c.Granted.Load(), "waited": c.Waited.Load(), "taken-over": c.TakenOver.Load(),
		"timed-out": c.TimedOut.Load(), "released": c.Released.Load(), "reclaimed": c.Reclaimed.Load(),
	}
}

// Loads counts loaded keys by outcome.
type Loads struct{ Value, Absent, Retry, Failed, Limited, TimedOut, Rejected, Canceled atomic.Uint64 }

// Snapshot returns the counts by label.
func (c *Loads) Snapshot() map[string]uint64 {
	return map[string]uint64{
		"value": c.Value.Load(), "absent": c.Absent.Load(), "retry": c.Retry.Load(), "error": c.Failed.Load(),
		"limit": c.Limited.Load(), "timeout": c.TimedOut.Load(), "rejected": c.Rejected.Load(), "canceled": c.Canceled.Load(),
	}
}

// Suppressed counts the loads that were not started to protect a failing origin.
type Suppressed struct{ Backoff, CircuitOpen atomic.Uint64 }

// Snapshot returns the counts by label.
func (c *Suppressed) Snapshot() map[string]uint64 {
	return map[string]uint64{"backoff": c.Backoff.Load(), "circuit-open": c.CircuitOpen.Load()}
}

// Fills counts L1 fills by outcome.
type Fills struct{ Stored, Refused, Failed atomic.Uint64 }

// Snapshot returns the counts by label.
func (c *Fills) Snapshot() map[string]uint64 {
	return map[string]uint64{"stored": c.Stored.Load(), "refused": c.Refused.Load(), "failed": c.Failed.Load()}
}

// Refreshes counts background refreshes by outcome.
type Refreshes struct{ Loaded, Followed, Gone, Failed atomic.Uint64 }

// Snapshot returns the counts by label.
func (c *Refreshes) Snapshot() map[string]uint64 {
	return map[string]uint64{"loaded": c.Loaded.Load(), "followed": c.Followed.Load(), "gone": c.Gone.Load(), "failed": c.Failed.Load()}
}

// Writes counts writes of one kind by outcome.
type Writes struct{ Applied, Refused, NotSent, Unknown atomic.Uint64 }

// Snapshot returns the counts by label.
func (c *Writes) Snapshot() map[string]uint64 {
	return map[string]uint64{"applied": c.Applied.Load(), "refused": c.Refused.Load(), "not-sent": c.NotSent.Load(), "unknown": c.Unknown.Load()}
}
