package cache

import (
	"context"

	"github.com/cocache/cocache/runtime/flight"
	"github.com/cocache/cocache/runtime/l1"
)

// A glance takes nothing that would have to be given back, so a leader makes it himself, and may
// leave at any moment. Only a flight that it does not end is launched.

// glances reports whether a read begins with a glance.
func (c *Cache) glances(ctx context.Context) bool {
	return c.l1.Glances() && ctx.Err() == nil && c.life.Err() == nil
}

// glance ends the flight if L1 holds the answer. An error is that of a Redis which did not answer.
func (c *Cache) glance(ctx context.Context, f *flight.Flight[result]) (found Lookup, hit bool, err error) {
	r := c.readFor(f, wish{})
	if c.pending.Find(f.Key) != nil {
		return Lookup{}, false, nil
	}
	asked := r.askNext()
	reading, err := c.l1.Glance(ctx, f.Key, c.ask(nil))
	if c.understood(reading) != l1.Hit {
		return Lookup{}, false, err
	}
	found = r.fromL1(reading, r.sent)
	c.flights.Finish(f, result{found: found, ask: asked})
	return found, true, nil
}

// glanceAll is glance for the flights that a batch leads, as far as there is room for their values;
// it answers how many bytes of that are left.
func (c *Cache) glanceAll(ctx context.Context, parts []part, room int64) int64 {
	led, keys := make([]*part, 0, len(parts)), make([]string, 0, len(parts))
	for i := range parts {
		p := &parts[i]
		if !p.seat.Leads {
			continue
		}
		if p.noted = c.stamp(&c.flights, p.flight); c.pending.Find(p.flight.Key) == nil {
			led, keys = append(led, p), append(keys, p.flight.Key)
		}
	}
	if len(keys) == 0 {
		return room
	}
	sent := c.l2.Now()
	c.l1.GlanceAll(ctx, keys, c.ask(nil), func(i int, reading l1.Reading, err error) bool {
		p, size := led[i], int64(len(reading.Entry.Payload))
		if p.unanswered = err; c.understood(reading) != l1.Hit {
			return true
		}
		if size > room {
			return false
		}
		room -= size
		r := read{Cache: c, key: keys[i], noted: p.noted}
		p.item.Lookup, p.hit = r.fromL1(reading, sent), true
		c.flights.Finish(p.flight, result{found: p.item.Lookup})
		return true
	})
	return room
}
