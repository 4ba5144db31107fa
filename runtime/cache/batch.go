package cache

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/flight"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/l2"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/cocache/cocache/runtime/stamp"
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

	noted      stamp.Stamp // before its glance
	hit        bool        // which ended the flight
	unanswered error       // or had no answer
}

// missAll ends what flights it can by a glance, launches the others that the batch leads as
// one, and waits for all of them. The led ones fly on their own, so two batches that lead
// each other's keys cannot wait in a circle.
func (c *Cache) missAll(ctx context.Context, parts []part) {
	room := c.policy.Limits.MaxBatchBytes
	if len(parts) > 0 && c.glances(ctx) {
		room = c.glanceAll(ctx, parts, room)
	}
	c.launchAll(ctx, parts, room)
	w := wish{fresh: true} // a batch takes no stale value
	for _, p := range parts {
		if p.hit {
			continue
		}
		r := c.wait(ctx, p.flight, p.seat, w)
		if !c.suits(r, p.seat, w) {
			r.found, r.err = c.miss(ctx, p.flight.Key, w)
		}
		if room -= int64(len(r.found.Value)); room < 0 {
			r = result{err: TooMuch(c.policy.Limits.MaxBatchBytes)}
		}
		*p.item = Item{r.found, r.err}
	}
}

func (c *Cache) launchAll(ctx context.Context, parts []part, room int64) {
	var led []*part
	for i, p := range parts {
		if p.seat.Leads && !p.hit {
			c.flights.Launch(ctx, p.flight)
			led = append(led, &parts[i])
		}
	}
	if len(led) > 0 && !c.start(func() { c.flyAll(context.WithoutCancel(ctx), led, room) }) {
		for _, p := range led {
			c.flights.Finish(p.flight, result{err: ErrClosed})
		}
	}
}

// TooMuch is the error of a key whose value has no room in a batch of most bytes: it is to
// be asked for again.
func TooMuch(most int64) error {
	return &InvalidError{What: "batch", Limit: "limits.max-batch-bytes", Value: fmt.Sprint(most),
		Text: fmt.Sprintf("other values fill limits.max-batch-bytes = %d", most)}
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
		l := &all[i]
		l.read = c.readFor(p.flight, wish{fresh: true})
		switch {
		case p.unanswered != nil:
			if l.settle(l1.Outcome{Err: p.unanswered}, l.sent) {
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

// loadersPerBatch bounds the loads that one batch runs side by side where the
// loader takes single keys only.
const loadersPerBatch = 8

// loadEach gives each load a goroutine, which its loader may end.
func (c *Cache) loadEach(leads []*lead) {
	turns := make(chan struct{}, loadersPerBatch)
	var loads sync.WaitGroup
	for _, l := range leads {
		turns <- struct{}{}
		loads.Go(func() {
			defer func() { <-turns }()
			if l.reason == NotDegraded {
				l.finish(l.load(l.token))
			} else {
				l.finish(l.bypass(l.reason))
			}
		})
	}
	loads.Wait()
}

// loadTogether loads keys in one call, in one place.
func (c *Cache) loadTogether(ctx context.Context, batch loader.BatchLoader, leads []*lead) {
	if err := c.places.take(ctx); err != nil {
		for range leads {
			c.countUnbegun(err)
		}
		c.giveUp(ctx, leads, err)
		return
	}
	defer c.places.free()
	var wanted, abandoned []*lead
	for _, l := range leads {
		if !l.begin() {
			abandoned = append(abandoned, l)
			continue
		}
		if l.reason != NotDegraded {
			c.counts.degraded[l.reason].Add(1)
		}
		wanted = append(wanted, l)
	}
	c.giveUp(ctx, abandoned, flight.ErrAbandoned)
	if len(wanted) == 0 {
		return
	}
	began := time.Now()
	outcomes, late, err := c.callBatch(ctx, batch, wanted)
	if err != nil {
		for range wanted {
			c.observeLoad(began, loaded{}, err)
		}
		if errors.Is(err, errOverdue) {
			for _, l := range wanted {
				l.finish(Lookup{}, l.loadError(err))
			}
			return
		}
		c.giveUp(ctx, wanted, err)
		return
	}
	c.fillTogether(ctx, began, wanted, outcomes, late)
}

// giveUp releases what leases the keys have and tells their readers why.
func (c *Cache) giveUp(ctx context.Context, leads []*lead, err error) {
	c.releaseTogether(ctx, leads)
	for _, l := range leads {
		l.finish(Lookup{}, err)
	}
}

// releaseTogether gives back what leases the keys have, in one round trip.
func (c *Cache) releaseTogether(ctx context.Context, leads []*lead) {
	var releases []l1.KeyToken
	for _, l := range leads {
		if l.reason == NotDegraded {
			releases = append(releases, l1.KeyToken{Key: l.key, Token: l.token})
		}
	}
	if len(releases) == 0 {
		return
	}
	c.counts.leases[leaseReleased].Add(uint64(len(releases)))
	for _, err := range c.l1.ReleaseAll(ctx, releases) {
		c.givenBack(err)
	}
}

func (c *Cache) callBatch(ctx context.Context, batch loader.BatchLoader, leads []*lead) (outcomes []loader.Outcome, late bool, err error) {
	keys, reqs, reads := make([]string, len(leads)), make([]loader.Request, len(leads)), make([]*read, len(leads))
	for i, l := range leads {
		keys[i], reqs[i], reads[i] = l.key, loader.Request{Key: l.key}, &l.read
	}
	outcomes, late, err = within(withLoading(ctx, c, keys...), reads, func() { c.releaseTogether(ctx, leads) },
		func(ctx context.Context) ([]loader.Outcome, error) { return batch.LoadAll(ctx, reqs) })
	if err == nil {
		err = countOutcomes(outcomes, reqs)
	}
	if late && err != nil {
		err = errOverdue
	}
	return outcomes, late, err
}

// countOutcomes: a loader owes one outcome per request.
func countOutcomes(outcomes []loader.Outcome, reqs []loader.Request) error {
	if len(outcomes) != len(reqs) {
		return loader.Failf("%d results for %d keys", len(outcomes), len(reqs))
	}
	return nil
}

// fillTogether stores what a batch brought in one round trip, unless it came late.
// A key that failed fails alone.
func (c *Cache) fillTogether(ctx context.Context, began time.Time, leads []*lead, outcomes []loader.Outcome, late bool) {
	var filled, unused []*lead
	var fills []l1.KeyFill
	for i, l := range leads {
		if l.err = outcomes[i].Err; l.err == nil {
			l.value, l.err = c.check(outcomes[i].Result)
			l.value.late = late
		}
		c.observeLoad(began, l.value, l.err)
		switch {
		case late: // its lease went when it became overdue
			l.finish(l.fresh(l.value), l.err)
		case l.err != nil || l.value.NoStore && l.reason == NotDegraded:
			unused = append(unused, l)
		case l.reason != NotDegraded:
			l.finish(l.degrade(l.value, l.reason), nil)
		default:
			filled = append(filled, l)
			fills = append(fills, l1.KeyFill{Key: l.key, Token: l.token, Fill: l.value.Fill})
		}
	}
	if len(fills) > 0 {
		sent := c.l2.Now()
		for i, o := range c.l1.FillAll(ctx, fills) {
			l := filled[i]
			l.finish(l.filled(l.token, l.value, sent, o.Filled, o.Err), nil)
		}
	}
	c.releaseTogether(ctx, unused)
	for _, l := range unused {
		if l.err != nil {
			l.finish(Lookup{}, l.err)
		} else {
			l.finish(l.fresh(l.value), nil)
		}
	}
}
