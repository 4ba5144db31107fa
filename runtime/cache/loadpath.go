package cache

// This file is the load path, in the order in which a key passes through it:
//
//  1. check L2
//  2. join or start the singleflight
//  3. read or lease in L1
//  4. load
//  5. fill L1
//  6. store in L2
//
// The steps take slices, so Get is a batch of one key. All keys in a slice have the
// same options. Peeks and refreshes have no flight and enter at step 3. I1, I2 and so
// on are the invariants in docs/internals/invariants.md.
//
// Optional steps have their own files: witness.go (tags and dependencies), grace.go
// (expired values), prefixes.go (invalidated prefixes), protect.go (backoff and circuit breaker), turns.go (batches that
// wait for slots), previous.go (revalidation by the loader), callers.go (entries for one caller), lag.go (max-lag),
// audience.go (responses for some readers), alone.go (loads for one reader), split.go (keys with several values)
// and replaced.go (loaders that have a successor).
// l2renewal.go repeats step 3 in the background, for L2 entries that are in use.

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/cocache/cocache/internal/stack"
	"github.com/cocache/cocache/runtime/caller"
	"github.com/cocache/cocache/runtime/diagnosis/cause"
	"github.com/cocache/cocache/runtime/flight"
	"github.com/cocache/cocache/runtime/internal/witness"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/l2"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/cocache/cocache/runtime/stamp"
)

// checkL2 is step 1. It writes to found because returning a Lookup would take a
// large share of a hit's time. Loaders skip L2, which may lag behind L1 (I9).
func (c *Cache) checkL2(ctx context.Context, key string, inLoader bool, own loader.Loader, compressed bool, found *Lookup) bool {
	if inLoader || caller.IsEntryKey(key) && c.callerOf(ctx, key) == nil {
		return false
	}
	var local l2.Copy
	var marks l2.Marks
	now, ok := c.l2.Find(key, compressed, &local, &marks)
	if !ok || local.Kind == Unpopulated && (own != nil || c.loader != nil) || c.lag.exceeded(now) != nil {
		return false
	}
	if !c.mayGet(key, local.Value, marks.ContentType, own != nil) {
		return false
	}
	if c.loader != nil && local.RefreshDue(now) { // a config reload may have removed the loader
		c.startRefresh(ctx, key, local.L1Until)
	}
	c.keyStats.Read(key)
	found.fromCopy(&local, &marks, now)
	return true
}

// fetch is step 2. It sets the item of each read. All flights start before the first
// is awaited, so two batches that lead each other's keys cannot deadlock.
func (c *Cache) fetch(ctx context.Context, reads []read, items []Item) {
	c.tiers.Subscribe(ctx)
	syncErr := c.syncPrefixes(ctx, reads[0].latest, loaderCallOf(ctx))
	parent, arrival, now := loaderCallOf(ctx), flight.Now(), stamp.Now()
	for i := range reads {
		reads[i].since, reads[i].syncErr = now, syncErr
		if reads[i].mode != modeAlone { // which follows a read
			c.keyStats.Read(reads[i].key)
		}
	}
	c.joinFlights(ctx, parent, parent.start(), reads, items)
	for i := range reads {
		r, after := &reads[i], parent.start()
		for checkInputs := r.latest; !r.answered; {
			res := r.wait(ctx)
			accepted := r.seat.Leads || r.joinedStream || r.accepts(res)
			if accepted && checkInputs {
				accepted, checkInputs = !r.inputsInvalidated(ctx, &res), false
			}
			if accepted {
				r.basis = res.basis
				res.Err = r.markForwardTimeout(res.Err)
				r.answer(items, res.Item)
				break
			}
			if res.isPersonal() { // another flight would serve only one of the waiters at a time
				r.mode, r.shared = modeAlone, nil
			}
			if r.latest { // any flight that started after the caller arrived is recent enough (I17)
				r.latest, after = false, arrival
			}
			r.batch = false
			c.joinFlights(ctx, parent, after, reads[i:i+1], items)
		}
		r.recordInput(parent, &items[r.index])
		if parent == nil { // renewing an input would end the result of the loader that has just read it (I26)
			r.refreshIfDue(ctx)
		}
	}
}

// joinFlights joins or starts a flight for each key (I9). Fast read hits complete on
// the caller's goroutine. Other keys continue on a new one, which may outlive the caller.
func (c *Cache) joinFlights(ctx context.Context, parent *loaderCall, after flight.Serial, reads []read, items []Item) {
	leads := false
	for i := range reads {
		r := &reads[i]
		if err := c.checkRead(ctx, parent, r.key); err != nil {
			r.refused = true
			r.answer(items, Item{Err: err})
			continue
		}
		if r.mode == modeAlone { // it is never part of a batch
			after = math.MaxUint64
		}
		r.flight, r.seat = r.group().Join(r.key, c.stamps.Note(r.key), after)
		leads = leads || r.seat.Leads
	}
	open := leads && c.enter()
	if open {
		defer c.tasks.Done()
		c.sendFastReads(ctx, reads)
	}
	var loads []*load
	room := reads[0].byteBudget()
	for i := range reads {
		r := &reads[i]
		if !r.seat.Leads {
			continue
		}
		item := &items[r.index]
		if !open {
			*item = Item{Err: ErrClosed}
		}
		if r.answered = !open || r.awaitFastRead(ctx, &room, item); r.answered {
			r.group().Finish(r.flight, r.result(item))
			continue
		}
		r.group().Launch(ctx, r.flight)
		loads = append(loads, &load{read: *r, ctx: r.flight.Context()})
	}
	if len(loads) > 0 {
		c.spawn(loads, room)
	}
}

// spawn calls run on a new goroutine. The caller must be a task that Close waits for.
func (c *Cache) spawn(loads []*load, room budget) {
	c.tasks.Add(1)
	go func() {
		defer c.tasks.Done()
		stack.GrowForLoad()
		c.run(sharedContext(loads), loads, room)
	}()
}

// takeStamp begins step 3. The stamp fences whatever is read or loaded from now on
// (I3, I9). It reports whether L1 may be read, which a pending invalidation forbids.
// The order matters: an invalidation queued after the check bumps the stamp (I13).
func (r *read) takeStamp() (useL1 bool) {
	r.since = stamp.Now()
	r.stamp = r.stamps.Note(r.key)
	if r.flight != nil {
		r.group().Stamped(r.flight, r.stamp)
	}
	return r.pending.Find(r.key) == nil
}

// markSent must precede each L1 read. TTLs count from now (I11), and the sequence
// number tells waiters whether they arrived before the read (I14, I17).
func (r *read) markSent(now l2.Instant) {
	r.sent = now
	if r.flight != nil && !r.batch { // saves a lock per key; 0 is older than any waiter
		r.seq = r.group().Ask(r.flight)
	}
}

// sendFastReads starts script-free reads of the keys that the caller leads, if the
// namespace's hit rate makes them worthwhile (I18).
func (c *Cache) sendFastReads(ctx context.Context, reads []read) {
	if mode := reads[0].mode; mode == modeReload || mode == modeAlone || c.expectsWitnesses() || !c.l1.Glances() || c.lagging() != nil {
		return
	}
	now := c.l2.Now()
	var keys []string
	for i := range reads {
		r := &reads[i]
		r.fastSent = r.seat.Leads && r.takeStamp()
		if r.fastSent {
			r.prefixes, r.fastSent = c.tiers.Prefixes.Known() // I34
		}
		if !r.fastSent {
			continue
		}
		r.markSent(now)
		if !r.batch {
			r.fast = c.l1.Glance(ctx, r.key)
			return
		}
		keys = append(slices.Grow(keys, len(reads)-i), r.key)
	}
	if len(keys) == 0 {
		return
	}
	replies := c.l1.GlanceAll(ctx, keys, c.policy.Limits.MaxBatchBytes)
	for i := range reads {
		if reads[i].fastSent {
			reads[i].fast, replies = replies[0], replies[1:]
		}
	}
}

// awaitFastRead waits for the fast read, if one was sent, and writes to the zero item. Without
// a hit, it sets an error only if no reply arrived.
func (r *read) awaitFastRead(ctx context.Context, room *budget, item *Item) (hit bool) {
	if !r.fastSent {
		return false
	}
	if !r.fast.Wait(ctx) {
		item.Err = context.Cause(ctx)
		return false
	}
	reading, err := r.fast.Reading(r.policy.Limits.MaxValueBytes)
	if r.classify(&reading) != l1.Hit || r.verifier.Applies(&reading.Entry) || r.prefixes.Obsoletes(r.key, reading.Entry.Validity.Mark.ID()) {
		item.Err = err
		return false
	}
	if !room.take(reading.Entry.Payload) {
		item.Err = TooMuch(r.policy.Limits.MaxBatchBytes)
		return true
	}
	item.Lookup = r.storeHit(&reading)
	return true
}

// run takes keys through the rest of the path and finishes every one of them.
func (c *Cache) run(ctx context.Context, loads []*load, room budget) {
	c.readOrLease(ctx, loads, room)
	c.deferExcess(loads)
	c.revalidate(at(stepRevalidate, loads))
	c.loadMissing(at(stepLoad, loads))
}

// readOrLease is step 3. Afterwards each key is finished or ready to load.
func (c *Cache) readOrLease(ctx context.Context, loads []*load, room budget) {
	for _, l := range loads {
		var item Item
		switch {
		case l.mode == modeAlone:
			l.beginAlone()
		case l.awaitFastRead(ctx, &room, &item): // the leader may have left before the reply
			l.finish(item.Lookup, item.Err)
		case l.divertIfLagging():
		case !l.takeStamp():
			l.withoutL1(PendingInvalidation, errPending)
		case item.Err != nil: // do not wait for an unresponsive Redis twice
			l.markSent(c.l2.Now())
			l.readFailed(item.Err)
		}
	}
	for unread := at(stepRead, loads); len(unread) > 0; unread = at(stepRead, unread) {
		c.readWithinLeaseLimit(ctx, unread, room)
		c.reclaimObsolete(ctx, at(stepReclaim, unread))
	}
}

// loadMissing groups keys into loader calls.
func (c *Cache) loadMissing(missing []*load) {
	if len(missing) == 0 {
		return
	}
	keysPerCall := 1
	if missing[0].usesLoadAll() {
		keysPerCall = cmp.Or(int(c.maxCallKeys.Load()), len(missing))
	}
	if len(missing) <= keysPerCall {
		c.loadAndFill(missing)
		return
	}
	for some := range slices.Chunk(missing, keysPerCall) {
		c.tasks.Go(func() { c.loadAndFill(some) })
	}
}

// readL1 runs the read script in one round trip.
func (c *Cache) readL1(ctx context.Context, loads []*load, room budget) {
	prefixes, err := loads[0].pendingPrefixes(ctx) // after the stamps, and before the read (I34)
	first, now := loads[0], c.l2.Now()
	for _, l := range loads {
		l.markSent(now)
		l.mark = c.markOf(prefixes, l.key)
		if err != nil {
			l.readFailed(err)
		}
	}
	if err != nil {
		return
	}
	ask := l1.Ask{LeaseTTL: c.policy.LeaseTTL, MaxValueBytes: c.policy.Limits.MaxValueBytes, Question: first.question}
	switch {
	case first.mode == modeRefresh:
		ask.RefreshWindow = c.policy.RefreshWindow
	case first.mode == modeReload && !first.missed:
		ask.RefreshWindow = Forever
	default:
		ask.Lease = first.source() != nil && !first.leaseDenied
	}
	if ask.Lease || first.wantsExpired {
		ask.Grace = c.rules.MaxGrace()
	}
	replies := make([]l1.Outcome, 1)
	if first.batch {
		ask.MaxBatchBytes = max(int64(room), 1) // 0 means unlimited
		replies = c.l1.ReadAll(ctx, keysOf(loads), ask)
	} else {
		replies[0].Reading, replies[0].Err = c.l1.Read(ctx, first.key, ask)
	}
	for i := range replies {
		witness.ApplyRecord(prefixes, loads[i].key, &replies[i])
	}
	c.verifier.Verify(ctx, replies)
	for i, reply := range replies {
		loads[i].route(reply.Reading, reply.Err)
	}
}

// route acts on L1's reply: it finishes the key, advances it to the loader, or leaves
// it to be read again.
func (l *load) route(reading l1.Reading, err error) {
	kind := l.classify(&reading)
	l.missed = kind == l1.Miss
	if kind == l1.ForeignType && !l.policy.Type.Sole() {
		l.noteStoreValue()
	}
	if kind != l1.Leased {
		l.uncountLease()
	}
	if err == nil {
		l.floor = max(reading.Floor, reading.Entry.Version)
	}
	switch {
	case err != nil:
		if reading.Granted() && kind != l1.Leased { // a refresh token for an entry that could not be verified
			l.declineRefresh(reading.Token)
		}
		l.readFailed(err)
	case l.leaveToOthers(kind, &reading):
	case l.mode == modeRefresh:
		l.routeRefresh(kind, &reading)
	case kind == l1.Hit && l.mode != modeReload:
		l.endWait(&l.counts.leases.Waited)
		l.finish(l.storeHit(&reading), nil)
	case l.policy.Type.Sole():
		l.finish(l.missingFromStore(kind))
	case kind == l1.Obsolete:
		l.routeObsolete(&reading)
	case kind == l1.Expired:
		l.routeExpired(&reading)
	case reading.Granted():
		l.counts.leases.Granted.Add(1)
		l.endWait(&l.counts.leases.TakenOver)
		l.offerStale(reading.Stale)
		l.loadUnder(&reading)
	case kind == l1.Miss && l.leaseDenied:
		l.bypass(FillRefused)
	case kind == l1.Miss && l.mode == modeReload: // read again, asking for the lease
	case kind == l1.Miss && l.mode != modePeek:
		l.finish(l.storeMiss(Lookup{Kind: Unpopulated}), nil)
	case l.source() == nil:
		l.finish(Lookup{Kind: Unpopulated}, nil)
	case kind == l1.Held, reading.Kind == l1.Hit && l.mode == modeReload:
		l.awaitLease(&reading)
	case kind == l1.Unreadable:
		l.reclaim(reading.Content)
	case kind == l1.Newer:
		l.bypass(NewerFormat)
	default:
		l.bypass(ForeignContent)
	}
}

// loadAndFill is step 4 for the keys of one loader call.
func (c *Cache) loadAndFill(loads []*load) {
	defer c.fillWithinBacklog(loads) // also runs if the loader calls runtime.Goexit
	batch, needsSlot := loads[0].shared, loads[0].needsSlot()
	if needsSlot && batch != nil { // first, because the breaker may open during a batch's wait
		if !c.awaitTurn(loads) {
			return
		}
		defer batch.slots.Release()
	}
	if loads = c.protectOrigin(at(stepLoad, loads)); len(loads) == 0 {
		return
	}
	ctx := sharedContext(loads)
	if loads[0].isForward() && !c.http.LimitsForwardedRequests() || loads[0].isPass() {
		c.counts.forwards.Add(1)
		defer c.counts.forwards.Add(-1)
	} else if needsSlot && batch == nil {
		if !c.acquireSlot(ctx, loads) {
			return
		}
		defer c.limiter.Release()
	}
	var abandoned []*load
	for _, l := range loads {
		if !l.begin() {
			l.Err = flight.ErrAbandoned
			abandoned = append(abandoned, l)
		}
	}
	c.fill(abandoned)
	if wanted := at(stepLoad, loads); len(wanted) > 0 {
		c.checkLoader(ctx, wanted)
		c.takeBookmark(ctx, wanted)
		c.callLoader(ctx, wanted)
	}
}

// fill is step 5, and every key that reached step 4 ends here. It writes the results to
// L1 under their tokens (I1) and releases the tokens that remain unused (I5).
func (c *Cache) fill(loads []*load) {
	if loads = at(stepLoad, loads); len(loads) == 0 {
		return
	}
	ctx := context.WithoutCancel(loads[0].ctx)
	for _, l := range loads {
		if l.mode == modeAlone {
			l.claimMarker(ctx)
		}
		switch {
		case l.Err != nil, l.noStore, l.overdue:
		case !l.leased:
			l.storeDegraded()
		case l.localOnly, l.basis.replacedLoader, l.overQuota():
			l.refuseFill()
		default:
			l.step = stepFill
			l.value.Dated = c.rules.FitsRefreshWindow(l.value.TTL)
		}
	}
	c.sealTags(ctx, at(stepFill, loads))
	c.checkPrevious(ctx, at(stepFill, loads))
	fillable, sent := at(stepFill, loads), c.l2.Now()
	if len(fillable) == 1 { // allocates less than FillAll
		l := fillable[0]
		reply, err := c.l1.Fill(ctx, l.key, l.token, l.value)
		l.filled(ctx, sent, reply, err)
	} else if len(fillable) > 1 {
		fills := make([]l1.KeyFill, len(fillable))
		for i, l := range fillable {
			fills[i] = l1.KeyFill{Key: l.key, Token: l.token, Fill: l.value}
		}
		for i, reply := range c.l1.FillAll(ctx, fills) {
			fillable[i].filled(ctx, sent, reply.Filled, reply.Err)
		}
	}
	c.discardSuperseded(ctx, loads)
	c.release(ctx, loads)
	for _, l := range loads {
		if l.afterStore != nil {
			l.afterStore()
		}
		l.because(l.causeOfFill())
		l.sampleLoad()
		l.fitLoaded()
		l.finish(l.Lookup, l.Err)
	}
}

// filled acts on the reply to a fill. The callers get the value even if L1 refused it.
func (l *load) filled(ctx context.Context, sent l2.Instant, reply l1.Filled, err error) {
	// A fill of unknown outcome takes effect before any later invalidation, or never.
	l.leased = err != nil && !outcomeUnknown(err) || reply.Outdated && l.grace.replaces
	if l.mode == modeRefresh {
		l.refreshFilled(reply, err)
	}
	l.recordFill(reply, err)
	if err != nil {
		l.because(cause.FillFailed)
	}
	if err != nil || !reply.Stored {
		l.Lookup.Degraded, l.outdated = FillRefused, reply.Outdated
		l.storeDegraded()
		return
	}
	l.Lookup.Version = reply.Version
	if l.value.TTL == policy.Off { // negative caching is off: the fill only removed the old value
		l.l2.Drop(l.key, l.stamp)
	} else {
		l.sent, l.Lookup.StoredL1, l.Lookup.TTL = sent, true, l.value.TTL
		l.basis.inL1, l.basis.writeID = true, cmp.Or(reply.RenewalID, l.token)
		l.noteShortLifetime()
		l.store(&l.Lookup, l.localEntry(new(l2.Copy), l.Lookup.TTL, l.Lookup.TTL))
	}
	switch l.mode {
	case modeReload:
		l.publishReload(ctx)
	case modeAlone: // their copies of the marker would hide the result
		l.publish(ctx, "could not tell the other instances that a pass marker was replaced")
	default:
	}
}

// store is step 6, the only write of a value to L2. local has the entry's times. It has no effect if
// the key was invalidated after the stamp was taken (I3).
func (r *read) store(found *Lookup, local *l2.Copy) {
	if r.epoch < r.latestEpoch.Load() || !r.basis.guard.Holds() { // I24, I22
		return
	}
	local.Kind, local.Value = found.Kind, found.Value
	marks := l2.Marks{ContentType: found.ContentType, Version: found.Version, Digest: found.Digest, Guard: r.basis.guard}
	if marks != (l2.Marks{}) {
		local.Marks = new(marks)
	}
	if r.tiers.Local().Disabled {
		return
	}
	now := r.l2.Now()
	if local.Until > now && r.l2.Store(r.key, r.stamp, local) {
		found.LocalTTL = local.Until.Sub(now)
	}
}
