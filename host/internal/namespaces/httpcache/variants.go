package httpcache

// This file finds a request's variant among the slots of its URL, or a slot to load it into (I47).

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/caller"
	"github.com/cocache/cocache/runtime/httpvalue"
	"github.com/cocache/cocache/runtime/policy"
)

// maxSlotReads is how often a request may find that another variant has just taken the slot that it chose.
// It then goes to the origin without being cached.
const maxSlotReads = 4

// examine reads what a slot holds, even if that has expired.
var examine = cache.Want{Held: true, Expired: true}

// findVariant continues find for a request that the entry in the URL's key does not suit.
func (p *Proxy) findVariant(ctx context.Context, r *httploader.Request, want cache.Want, m *match) error {
	m.index, m.isVariant = m.entry, true
	m.hasIndexInMemory = m.found.Source == cache.FromL2
	var tried []string
	for m.verdict == httploader.Mismatch && len(tried) < maxSlotReads {
		isChosen := p.findOwnInMemory(ctx, r, m) || p.chooseSlot(ctx, r, want, m, tried)
		if !isChosen && m.isIndexOutdated {
			*m = match{client: m.client, hasRestarted: true}
			return p.find(ctx, r, want, m)
		} else if !isChosen {
			break
		}
		// The read of a loader must also record the variant as its input.
		isAnswer := m.client != nil && want == (cache.Want{}) && m.found.Kind == cache.Value && m.found.Grace == cache.NoGrace
		if !isAnswer {
			tried = append(tried, m.Key)
			if err := p.readEntry(ctx, r, want, m); err != nil {
				return err
			}
		}
	}
	if m.verdict != httploader.Mismatch && m.found.Source != cache.FromLoader && m.Caller == nil {
		p.recentUse().noteRepeated(m.Key)
	}
	p.updateIndex(ctx, r, m)
	return nil
}

func (p *Proxy) isValidSlot(slot httploader.Slot) bool {
	return slot.Caller != nil || len(slot.Key) <= p.policy.Limits.MaxKeyBytes
}

// findOwnInMemory reports whether memory has the request's variant, which is then in m.
func (p *Proxy) findOwnInMemory(ctx context.Context, r *httploader.Request, m *match) bool {
	for m.Slot = range r.Slots(m.index) {
		if p.readMemory(ctx, r, m) && m.judge(r) != httploader.Mismatch {
			return true
		}
	}
	return false
}

// chooseSlot sets m to the slot that has the request's variant in Redis, or else to one where that can be loaded. It
// examines all of them first, because a load into a free slot would hide the expired variant in a later one.
// If it reports false, m has the verdict.
func (p *Proxy) chooseSlot(ctx context.Context, r *httploader.Request, want cache.Want, m *match, tried []string) bool {
	if mayLoad := !want.Held && !m.readOnly; mayLoad && m.client != nil && !m.client.noteVariant(m.index) {
		m.found, m.verdict = cache.Lookup{}, httploader.Mismatch
		return false
	}
	var free, taken []httploader.Slot
	for m.Slot = range r.Slots(m.index) {
		if !p.isValidSlot(m.Slot) || slices.Contains(tried, m.Key) {
			continue
		}
		err := p.read(ctx, r, examine, m)
		switch {
		case m.found.Kind == cache.Value && m.judge(r) != httploader.Mismatch:
			return true
		case m.IsLookupOnly:
			continue
		case m.found.Kind == cache.Value:
			taken = append(taken, m.Slot)
		default:
			free = append(free, m.Slot)
		}
		if err != nil || m.readOnly { // a hit is too unlikely to be worth more round trips
			break
		}
	}
	m.found, m.verdict = cache.Lookup{Kind: cache.Unpopulated}, httploader.Mismatch
	m.isIndexOutdated = !m.readOnly && p.isIndexOutdated(ctx, r, m)
	switch {
	case m.isIndexOutdated:
		return false
	case want.Held || m.readOnly:
		m.verdict = httploader.Pass
		return false
	case len(free) > 0:
		m.Slot = slices.MinFunc(free, func(a, b httploader.Slot) int { return a.Rank - b.Rank })
		return true
	case len(taken) == 0 || p.isHandler || !p.recentUse().noteRequest(r.VariantID(m.index)):
		return false
	}
	m.Slot = p.recentUse().leastRecent(taken)
	p.recentUse().noteRepeated(m.Key)
	return p.cache.EvictVariant(ctx, m.Key) == nil
}

// isIndexOutdated reports whether Redis lacks the index that memory has, and updates memory. An index ends
// silently with its last variant, and the URL's key may then have the request's response again.
func (p *Proxy) isIndexOutdated(ctx context.Context, r *httploader.Request, m *match) bool {
	if !m.hasIndexInMemory || !m.index.IsIndex() || m.hasRestarted {
		return false
	}
	found, err := p.cache.Read(ctx, r.Key(), cache.Want{Held: true, Expired: true, MaxAge: policy.Off})
	current, _ := httploader.EntryOf(found.Value, found.ContentType)
	return err == nil && current != m.index
}

// updateIndex follows the read of a variant that Redis has. It makes the URL's key an index that lists that variant.
func (p *Proxy) updateIndex(ctx context.Context, r *httploader.Request, m *match) {
	isStored := m.found.TTL > 0 || m.found.Grace != cache.NoGrace
	if m.hasIndexInMemory && m.found.Source == cache.FromL2 || !isStored || r.UsesOnlySlots() {
		return
	}
	variant, _ := httploader.EntryOf(m.found.Value, m.found.ContentType)
	if m.index.Covers(variant) {
		return
	}
	ctx = context.WithoutCancel(ctx)
	var moved httploader.Slot
	p.cache.Split(ctx, r.Key(), func(found cache.Lookup) (index cache.Lookup, moveTo string) {
		held, _ := httploader.EntryOf(found.Value, found.ContentType)
		moved = p.slotFor(ctx, r, held)
		wouldLoseResponse := found.Kind == cache.Value && held.Kind.IsResponse() && moved.Key == ""
		if wouldLoseResponse || held.Covers(variant) {
			return cache.Lookup{}, ""
		}
		return cache.Lookup{Value: r.NewIndex(held, m.index, variant), ContentType: httpvalue.ContentType}, moved.Key
	})
	if moved.Key != "" { // so that it stays in memory
		_, _ = p.cache.Read(caller.With(ctx, moved.Caller), moved.Key, examine)
	}
}

// slotFor returns the slot to which an entry can move from the URL's key, or the zero Slot.
func (p *Proxy) slotFor(ctx context.Context, r *httploader.Request, e httploader.Entry) httploader.Slot {
	if !e.IsMovable(r) {
		return httploader.Slot{}
	}
	for _, slot := range r.SlotsOf(e) {
		found, err := p.cache.Read(caller.With(ctx, slot.Caller), slot.Key, examine)
		other, _ := httploader.EntryOf(found.Value, found.ContentType)
		if err == nil && (found.Kind != cache.Value || e.IsSameVariant(other)) {
			return slot
		}
	}
	return httploader.Slot{}
}

// recentUse remembers which of the latest few thousand names were used more than once on this instance, and when.
// Each cell has the high half of a name's hash, and the Unix time of its last repetition or 0. It is safe for
// concurrent use.
type recentUse [4096]atomic.Uint64

const timeBits = 1<<32 - 1

// cellOf returns the cell of a name, and what that holds after the name's first use.
func (u *recentUse) cellOf(name string) (cell *atomic.Uint64, first uint64) {
	hash := xxhash.Sum64String(name)
	return &u[hash%uint64(len(u))], hash &^ timeBits
}

// noteRequest reports whether the name was used before.
func (u *recentUse) noteRequest(name string) bool {
	cell, first := u.cellOf(name)
	return cell.Swap(first)&^timeBits == first
}

func (u *recentUse) noteRepeated(name string) {
	cell, first := u.cellOf(name)
	if now := first | uint64(time.Now().Unix())&timeBits; cell.Load() != now { // most hits then leave the cache line shared
		cell.Store(now)
	}
}

// leastRecent returns the slot whose last hit is the oldest. One without any counts as older than all others.
func (u *recentUse) leastRecent(slots []httploader.Slot) httploader.Slot {
	lastHit := func(slot httploader.Slot) int {
		cell, first := u.cellOf(slot.Key)
		if held := cell.Load(); held&^timeBits == first {
			return int(held & timeBits)
		}
		return 0
	}
	return slices.MinFunc(slots, func(a, b httploader.Slot) int { return lastHit(a) - lastHit(b) })
}
