package cache

import (
	"context"

	"github.com/cocache/cocache/runtime/flight"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/l2"
	"github.com/cocache/cocache/runtime/stamp"
)

// glance is a flight's first look at L1. Its leader waits for it himself, and launches the flight only if
// that does not end it, or if he leaves before; the flight then goes on from the same glance.
type glance struct {
	l1.Glance
	noted stamp.Stamp
	sent  l2.Instant // 0: none was
	asked int
}

// glanceAt sends one, where that pays and L1 is not hidden.
func (c *Cache) glanceAt(ctx context.Context, f *flight.Flight[result], w wish) (g glance) {
	if w.anew || !c.l1.Glances() {
		return g
	}
	if g.noted = c.stamp(&c.flights, f); c.pending.Find(f.Key) == nil {
		g.sent, g.asked = c.l2.Now(), c.flights.Ask(f)
		g.Glance = c.l1.Glance(ctx, f.Key)
	}
	return g
}

// glanceAtAll is glanceAt for the flights that a batch leads.
func (c *Cache) glanceAtAll(ctx context.Context, led []*part) {
	if !c.l1.Glances() {
		return
	}
	parts, keys := make([]*part, 0, len(led)), make([]string, 0, len(led))
	for _, p := range led {
		if p.glance.noted = c.stamp(&c.flights, p.flight); c.pending.Find(p.flight.Key) == nil {
			parts, keys = append(parts, p), append(keys, p.flight.Key)
		}
	}
	sent := c.l2.Now()
	for i, g := range c.l1.GlanceAll(ctx, keys, c.policy.Limits.MaxBatchBytes) {
		parts[i].glance.Glance, parts[i].glance.sent = g, sent
	}
}

// see waits for a flight's glance, and ends the flight if it is a hit, whose bytes it takes off the room of a
// batch (nil: none). Else the result has an error if there was no answer, from Redis or before ctx ended.
func (c *Cache) see(ctx context.Context, f *flight.Flight[result], g *glance, room *int64) (seen result, ended bool) {
	if g.sent == 0 {
		return seen, false
	}
	if !g.Wait(ctx) {
		return result{err: context.Cause(ctx)}, false
	}
	reading, err := g.Reading(c.policy.Limits.MaxValueBytes)
	if c.understood(reading) != l1.Hit {
		return result{err: err}, false
	}
	if room != nil {
		seen.err = c.fit(reading.Entry.Payload, room)
	}
	if seen.err == nil {
		r := read{Cache: c, key: f.Key, noted: g.noted}
		seen.found, seen.ask = r.fromL1(reading, g.sent), g.asked
	}
	c.flights.Finish(f, seen)
	return seen, true
}
