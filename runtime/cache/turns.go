package cache

// This file lets a batch load more keys than there are slots. Its rule is that a key holds
// no lease while it waits, because the lease would expire and would block other instances.
//
//   - A batch that needs more than loads.max-concurrent loader calls defers them. The keys
//     give up their leases and flights, and start the load path again, that many at a time.
//   - A call that then finds all slots taken gives up its leases until it has a slot.
//   - An engine runs fewer calls at once if they compute or need much memory. A key that it
//     keeps waiting is deferred again. So are the keys of a LoadAll call that it declines.

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/cocache/cocache/runtime/policy"
)

// errDeferred ends the flight of a key that its batch will read again. No caller gets it.
var errDeferred = errors.New("the key waits for its turn in a batch")

// deferExcess finishes a batch's keys with errDeferred if they cannot all load at once. Keys
// that can be answered with an expired value continue, so that they are answered on time.
func (c *Cache) deferExcess(loads []*load) {
	if len(loads) <= c.policy.Loads.MaxConcurrent || loads[0].usesLoadAll() {
		return
	}
	var awaited []*load
	for _, l := range loads {
		if l.step == stepLoad || l.step == stepRevalidate &&
			!c.revalidatesInBackground(l.grace.reading) && c.policy.Loads.SoftTimeout == policy.Off {
			awaited = append(awaited, l)
		}
	}
	if len(awaited) <= c.policy.Loads.MaxConcurrent {
		return
	}
	c.giveUpTokens(awaited)
	for _, l := range awaited {
		l.finish(Lookup{}, errDeferred)
	}
}

// fetchDeferred reads the deferred keys in order, loads.max-concurrent at a time.
func (c *Cache) fetchDeferred(ctx context.Context, reads []read, items []Item) {
	var deferred []*read
	for i := range reads {
		if items[reads[i].index].Err == errDeferred {
			deferred = append(deferred, &reads[i])
		}
	}
	if len(deferred) == 0 {
		return
	}
	var workers sync.WaitGroup
	defer workers.Wait()
	running := make(chan struct{}, c.policy.Loads.MaxConcurrent)
	for _, r := range deferred {
		running <- struct{}{}
		workers.Go(func() {
			defer func() { <-running }()
			c.fetchAgain(ctx, r, items)
		})
	}
}

func (c *Cache) fetchAgain(ctx context.Context, r *read, items []Item) {
	for item := &items[r.index]; item.Err == errDeferred; {
		*item = Item{Err: context.Cause(ctx)}
		if item.Err == nil {
			again := read{Cache: c, key: r.key, index: r.index, batch: true, maxStale: r.maxStale, fresh: r.fresh,
				shared: r.shared, deferred: true}
			c.fetch(ctx, []read{again}, items)
		}
	}
}

// awaitTurn takes a slot for one loader call of a batch, or sets the error of its loads. After a
// wait it repeats step 3 for the keys that had a token, which finishes those loaded meanwhile.
func (c *Cache) awaitTurn(loads []*load) bool {
	ctx, first := sharedContext(loads), loads[0]
	if first.shared.slots.TryAcquire() {
		return true
	}
	var waiting []*load
	for _, l := range loads {
		if l.leased {
			waiting = append(waiting, l)
		}
	}
	if first.flight != nil { // a revalidation keeps its token, or every reader would queue another
		c.giveUpTokens(waiting)
	}
	if err := first.shared.slots.Acquire(ctx); err != nil {
		reject(loads, err)
		return false
	}
	c.giveUpTokens(waiting)
	for _, l := range waiting {
		l.step, l.resumed, l.fastSent = stepRead, true, false
	}
	c.readOrLease(ctx, waiting, first.byteBudget())
	for _, l := range at(stepRevalidate, waiting) {
		l.step = stepLoad
	}
	return true
}

// maxLoaderWait is the load's Request.MaxWait. It leaves most of the lease and of loads.timeout
// for the call. It is 0 unless a batch can read the key again.
func (l *load) maxLoaderWait() time.Duration {
	if !l.batch || l.flight == nil {
		return 0
	}
	return min(l.policy.LeaseTTL, l.policy.Loads.Timeout) / 4
}

// giveUpTokens releases tokens without the pause that follows a failed revalidation.
func (c *Cache) giveUpTokens(loads []*load) {
	if len(loads) == 0 {
		return
	}
	for _, l := range loads {
		l.grace.replaces = false
	}
	c.release(context.WithoutCancel(loads[0].ctx), loads)
}
