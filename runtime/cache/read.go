package cache

import (
	"context"
	"fmt"
	"time"

	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/l2"
	"github.com/cocache/cocache/runtime/loader"
)

// Get reads a key through L2 and L1 to the loader. Errors are *ReadError,
// *OverloadedError, *LoadTimeoutError, *InvalidError, ErrRecursion, ErrClosed,
// the context's, and whatever the loader returned (*loader.Error from the
// hosted engines), unwrapped.
func (c *Cache) Get(ctx context.Context, key string) (found Lookup, err error) {
	err = c.lookUp(ctx, key, Want{}, nil, &found)
	return found, err
}

// GetWith is Get with a loader of the caller's own, which serves this read in
// place of the namespace's. It shares a flight with other readers of the key,
// whichever loader that has, but takes no answer from readers who had none.
func (c *Cache) GetWith(ctx context.Context, key string, own loader.Loader) (found Lookup, err error) {
	err = c.lookUp(ctx, key, Want{}, own, &found)
	return found, err
}

// Peek answers from L2 or L1 and never loads; Unpopulated when neither holds
// the key.
func (c *Cache) Peek(ctx context.Context, key string) (Lookup, error) {
	return c.Read(ctx, key, Want{Held: true})
}

// Read is Get, or with Want.Held Peek, for a reader who does not take every answer.
func (c *Cache) Read(ctx context.Context, key string, w Want) (found Lookup, err error) {
	err = c.lookUp(ctx, key, w, nil, &found)
	return found, err
}

// lookUp writes the answer where it is wanted: to hand it from function to function would be a
// good part of a hit's time.
func (c *Cache) lookUp(ctx context.Context, key string, w Want, own loader.Loader, found *Lookup) (err error) {
	if w.Anew && w.Held {
		found.Kind = Unpopulated
		return nil
	}
	inLoad := loadingAny(ctx)
	held := !inLoad && c.local(ctx, key, own, found)
	if held && w.takesCopy(found) {
		c.counts.read(found)
		return nil
	}
	began := time.Now()
	*found, err = c.beyondL2(ctx, key, w, own, inLoad)
	found.PassedL2 = held && err == nil
	c.finish(time.Since(began), found, err)
	return err
}

func (c *Cache) finish(took time.Duration, found *Lookup, err error) {
	c.counts.readOutcome(found, err)
	c.observer.Read(found.Source, took)
}

// local answers from L2 (step 1). That nobody was there to load a key is no answer to a
// reader who has a loader, be it his own or one that came with another policy.
func (c *Cache) local(ctx context.Context, key string, own loader.Loader, found *Lookup) bool {
	copy, now, ok := c.l2.Get(key)
	if !ok || copy.Kind == Unpopulated && (own != nil || c.loader != nil) {
		return false
	}
	if c.loader != nil && copy.RefreshDue(now) { // a reload may have taken the loader away
		c.startRefresh(ctx, key, copy)
	}
	found.fromCopy(copy, now)
	return true
}

// fromCopy fills in a zero Lookup.
func (found *Lookup) fromCopy(copy *l2.Copy, now l2.Instant) {
	found.Kind, found.Source, found.Value = copy.Kind, FromL2, copy.Value
	found.LocalTTL, found.Age = copy.Until.Sub(now), now.Sub(copy.Asked)
	if m := copy.Marks; m != nil {
		found.ContentType, found.Version, found.Digest = m.ContentType, m.Version, m.Digest
	}
	if copy.Degraded {
		found.Degraded = FillRefused
	}
	if copy.L1Until > now {
		found.TTL = copy.L1Until.Sub(now)
	}
}

// marks are those of a copy of the answer.
func (found *Lookup) marks() *l2.Marks {
	return l2.NewMarks(found.ContentType, found.Version, found.Digest)
}

// AtHand is Get where this process has the answer; false, at once, where it has not.
func (c *Cache) AtHand(ctx context.Context, key string) (found Lookup, ok bool) {
	if ok = c.local(ctx, key, nil, &found); ok {
		c.counts.read(&found)
	}
	return found, ok
}

func (c *Cache) checkKey(key string) error {
	if limit := c.policy.Limits.MaxKeyBytes; len(key) > limit {
		return &InvalidError{What: "key", Limit: "limits.max-key-bytes", Value: fmt.Sprint(limit),
			Text: fmt.Sprintf("%d bytes exceed limits.max-key-bytes = %d", len(key), limit)}
	}
	return nil
}

// peek answers from L1 alone.
func (c *Cache) peek(ctx context.Context, key string) (Lookup, error) {
	if err := c.checkKey(key); err != nil {
		return Lookup{}, err
	}
	r := read{Cache: c, ctx: ctx, key: key, noted: c.stamps.Note(key)}
	if c.pending.Find(key) != nil {
		return c.unknown(errPending)
	}
	sent := c.l2.Now()
	reading, err := c.held(ctx, key)
	if err != nil {
		return c.unknown(err)
	}
	if c.policy.Type.Sole() {
		return r.only(reading, sent)
	}
	if c.understood(reading) != l1.Hit {
		return Lookup{Kind: Unpopulated}, nil
	}
	return r.fromL1(reading, sent), nil
}

// held is what L1 holds, by a glance if that shows it.
func (c *Cache) held(ctx context.Context, key string) (l1.Reading, error) {
	if c.l1.Glances() {
		if g := c.l1.Glance(ctx, key); g.Wait(ctx) {
			if reading, err := g.Reading(c.policy.Limits.MaxValueBytes); err != nil || reading.Kind == l1.Hit {
				return reading, err
			}
		}
	}
	return c.l1.Read(ctx, key, c.ask(nil))
}
