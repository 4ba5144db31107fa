package cache

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/flight"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/l2"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
)

// Item is one key's part of GetAll.
type Item struct {
	Lookup Lookup
	Err    error // as of Get
}

// GetAll reads keys together: one look into L2 per key, one round trip to L1,
// one call of a loader that has a batch, one round trip of fills. A key that
// fails fails alone. The answer has one Item per key, in their order; a key
// named twice is read once.
func (c *Cache) GetAll(ctx context.Context, keys []string) []Item {
	began := time.Now()
	items := make([]Item, len(keys))
	first := make(map[string]int, len(keys))
	var parts []part
	inLoad := loadingAny(ctx)
	for i, key := range keys {
		if _, again := first[key]; again {
			continue
		}
		first[key] = i
		item := &items[i]
		if !inLoad && c.local(ctx, key, nil, &item.Lookup) {
			c.counts.read(&item.Lookup)
			continue
		}
		if item.Err = c.mayMiss(ctx, key); item.Err != nil {
			c.finish(time.Since(began), &item.Lookup, item.Err)
			continue
		}
		f, seat := c.flights.Join(key, c.stamps.Note(key), begun(ctx))
		parts = append(slices.Grow(parts, len(keys)-i), part{item: item, flight: f, seat: seat})
	}
	c.missAll(ctx, parts)
	took := time.Since(began)
	for _, p := range parts {
		c.finish(took, &p.item.Lookup, p.item.Err)
	}
	if len(first) < len(keys) {
		for i, key := range keys {
			items[i] = items[first[key]]
		}
	}
	return items
}

// part is a key of a batch that L2 does not have.
type part struct {
	item   *Item
	flight *flight.Flight[result]
	seat   flight.Seat
	glance glance
	ended  bool // without being launched: the item has the answer
}

// missAll sees to the flights that the batch leads, and waits for all. The led ones fly
// on their own, so two batches that lead each other's keys cannot wait in a circle.
func (c *Cache) missAll(ctx context.Context, parts []part) {
	led := make([]*part, 0, len(parts))
	for i := range parts {
		if parts[i].seat.Leads {
			led = append(led, &parts[i])
		}
	}
	if len(led) > 0 {
		c.leadAll(ctx, led)
	}
	w := wish{fresh: true} // a batch takes no stale value
	room := c.policy.Limits.MaxBatchBytes
	for _, p := range parts {
		if !p.ended {
			r := c.wait(ctx, p.flight, p.seat, w)
			if !c.suits(r, p.seat, w) {
				r.found, r.err = c.miss(ctx, p.flight.Key, w)
			}
			*p.item = Item{r.found, r.err}
		}
		if err := c.fit(p.item.Lookup.Value, &room); err != nil {
			*p.item = Item{Err: err}
		}
	}
}

// leadAll ends what flights it can by a glance, and launches the others as one.
func (c *Cache) leadAll(ctx context.Context, led []*part) {
	if !c.enter() {
		for _, p := range led {
			c.flights.Finish(p.flight, result{err: ErrClosed})
			p.item.Err, p.ended = ErrClosed, true
		}
		return
	}
	defer c.tasks.Done()
	c.glanceAtAll(ctx, led)
	var launched []*part
	room := c.policy.Limits.MaxBatchBytes
	for _, p := range led {
		if seen, ended := c.see(ctx, p.flight, &p.glance, &room); ended {
			*p.item, p.ended = Item{seen.found, seen.err}, true
		} else {
			c.flights.Launch(ctx, p.flight)
			launched = append(launched, p)
		}
	}
	if len(launched) > 0 {
		c.tasks.Go(func() { c.flyAll(context.WithoutCancel(ctx), launched, room) })
	}
}

// fit takes a value's bytes off the room of a batch, and fails once there is none.
func (c *Cache) fit(value string, room *int64) error {
	if *room -= int64(len(value)); *room < 0 {
		return TooMuch(c.policy.Limits.MaxBatchBytes)
	}
	return nil
}

// TooMuch is the error of a key whose value has no room in a batch of most bytes: it is to
// be asked for again.
func TooMuch(most int64) error {
	return &InvalidError{What: "batch", Limit: "limits.max-batch-bytes", Value: fmt.Sprint(most),
		Text: fmt.Sprintf("the batch's values exceed limits.max-batch-bytes = %d", most)}
}

// lead is one key that a batch leads: its flight, and the token to fill it
// with or the reason why it has none.
type lead struct {
	read
	token  entry.Token
	reason Reason
	value  loaded // what the loader brought, or why it brought nothing
	err    error
}

func (l *lead) finish(found Lookup, err error) {
	l.flights.Finish(l.flight, result{found: found, err: err})
}

// flyAll leads the flights of a batch: stamps after the last registration and
// before the read, then one read of L1, then one load of what is missing.
func (c *Cache) flyAll(ctx context.Context, led []*part, room int64) {
	var missing []*lead
	all, leads, keys := make([]lead, len(led)), make([]*lead, 0, len(led)), make([]string, 0, len(led))
	for i, p := range led {
		seen, ended := c.see(ctx, p.flight, &p.glance, &room)
		if ended {
			continue
		}
		l := &all[i]
		l.read = c.readFor(p.flight, wish{fresh: true})
		switch {
		case seen.err != nil:
			if l.settle(l1.Outcome{Err: seen.err}, l.sent) {
				missing = append(missing, l)
			}
		case c.pending.Find(l.key) == nil:
			leads, keys = append(leads, l), append(keys, l.key)
		case c.loader == nil:
			l.finish(c.unknown(errPending))
		default:
			l.reason = PendingInvalidation
			missing = append(missing, l)
		}
	}
	if len(keys)+len(missing) == 0 {
		return
	}
	sent, ask := c.l2.Now(), c.ask(c.loader)
	ask.MaxBatchBytes = max(room, 1) // 0 would be any
	for i, o := range c.l1.ReadAll(ctx, keys, ask) {
		if leads[i].settle(o, sent) {
			missing = append(missing, leads[i])
		}
	}
	if len(missing) == 0 {
		return
	}
	if batch, ok := c.loader.(loader.BatchLoader); ok {
		c.loadTogether(ctx, batch, missing)
	} else {
		c.loadEach(missing)
	}
}

// settle finishes the key if what L1 said is enough; true when it is still to
// be loaded. A key leased elsewhere is loaded without waiting.
func (l *lead) settle(o l1.Outcome, sent l2.Instant) (missing bool) {
	switch {
	case errors.Is(o.Err, l1.ErrTooMuch):
		l.finish(Lookup{}, TooMuch(l.policy.Limits.MaxBatchBytes))
		return false
	case o.Err != nil && (l.source == nil || l.policy.ReadFailure == policy.Error):
		l.finish(l.unknown(o.Err))
		return false
	case o.Err != nil:
		l.reason = RedisDown
		return true
	}
	if l.policy.Type.Sole() {
		l.finish(l.only(o.Reading, sent))
		return false
	}
	l.floor = o.Reading.Floor
	switch l.understood(o.Reading) {
	case l1.Hit:
		l.finish(l.fromL1(o.Reading, sent), nil)
		return false
	case l1.Leased:
		l.counts.leases[leaseGranted].Add(1)
		l.token = o.Reading.Token
		return true
	case l1.Held:
		l.reason = LeaseWait
	case l1.Miss:
		l.finish(l.unpopulated(sent), nil)
		return false
	default: // rare: content of others, one by one
		if !l.start(func() { l.finish(l.through()) }) {
			l.finish(Lookup{}, ErrClosed)
		}
		return false
	}
	if l.source == nil {
		l.finish(Lookup{Kind: Unpopulated}, nil)
		return false
	}
	return true
}
