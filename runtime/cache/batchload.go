package cache

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/cocache/cocache/runtime/flight"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/loader"
)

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
