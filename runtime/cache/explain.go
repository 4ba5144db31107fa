package cache

import (
	"context"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/explain"
	"github.com/cocache/cocache/runtime/l1"
)

// Explain looks at a key in every tier. It loads nothing, takes no lease, and leaves no
// trace. The error is an *InvalidError; a Redis that is away is part of the answer.
func (c *Cache) Explain(ctx context.Context, key string) (explain.Explanation, error) {
	if err := c.checkKey(c.plainKey(ctx, key)); err != nil {
		return explain.Explanation{}, err
	}
	r := read{Cache: c, key: key, stamp: c.stamps.Note(key), sent: c.l2.Now()}
	seen := explain.Seen{Policy: *c.policy, Loads: c.loader != nil, Node: c.tiers.Node, Pending: c.pending.Find(key) != nil}
	if copy, now, alive := c.l2.Look(key); alive {
		seen.Copy, seen.At = copy, now
	}
	if flight, ok := c.flights.Look(key); ok {
		seen.Flight = &flight
	} else if flight, ok := c.strict.Look(key); ok {
		seen.Flight = &flight
	}
	var held l1.Holding
	prefixes, err := c.tiers.CurrentPrefixes(ctx)
	if err == nil {
		held, err = c.l1.Inspect(ctx, key, c.policy.Limits.MaxValueBytes)
	}
	if c.inGrace(held) {
		held.Kind = l1.Expired
	}
	held.Kind = c.rules.Classify(&l1.Reading{Kind: held.Kind, Entry: held.Entry})
	if held.Kind == l1.Hit && !c.mayGet(key, held.Entry.Payload, held.Entry.ContentType, false) {
		held.Kind = l1.Unreadable
	}
	_, seen.Shows = r.stale(&l1.Copy{Entry: held.Entry, Age: time.Duration(held.Now-held.Entry.InvalidatedAt) * time.Millisecond})
	seen.L1, seen.Unread = held, err
	seen.Suppression = explain.Suppression{Backoff: c.backoff.Left(key, c.stamps.LastBump(key)), CircuitOpen: c.breaker.Left(key)}
	c.verifier.Explain(ctx, &seen)
	c.explainGrace(&seen)
	explainPrefix(prefixes, key, &seen)
	return c.explainLag(explain.Of(seen)), nil
}

// explainGrace applies an expired value's own grace periods. It follows the witnesses, which may have expired the value.
func (c *Cache) explainGrace(seen *explain.Seen) {
	held := &seen.L1
	if held.Kind != l1.Expired {
		return
	}
	periods := c.rules.Grace(&held.Entry.Body)
	seen.Policy.StaleWhileRevalidate, seen.Policy.StaleIfError = periods.StaleWhileRevalidate, periods.StaleIfError
	if !c.mayServe(&held.Entry, time.Duration(held.Now-held.Entry.Until)*time.Millisecond) {
		held.Kind = l1.Miss // it is only kept for the loader
	}
}

// inGrace reports whether a read would find an expired value that it may serve.
func (c *Cache) inGrace(held l1.Holding) bool {
	return c.loader != nil && held.Kind == l1.Miss && held.Entry.State == entry.Value &&
		held.Now-held.Entry.Until < c.rules.Grace(&held.Entry.Body).Keep.Milliseconds()
}
