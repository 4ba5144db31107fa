package download

// This file decides when a transfer reads more.

import (
	"context"
	"maps"
	"math"
	"time"

	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/internal/wait"
)

const (
	// MaxHoldUp is how much longer, in total, a reader may keep a relay waiting than the fastest one has. It is
	// relative, because clients of the same speed take turns at being behind.
	MaxHoldUp = 5 * time.Second
	// recheckDelay is how often a transfer that lacks memory asks the budget again, which wakes nobody.
	recheckDelay = 50 * time.Millisecond
	// maxShortages is how often it does so for one part, before it relays the rest without storing it.
	maxShortages = 10
)

// awaitRoom returns the memory for the next read, once a reader needs that. The connection stays open meanwhile,
// because another request may reach a server with another ETag, or find its URL expired. The listener ends stalled clients.
func (t *transfer) awaitRoom(ctx context.Context) ([]byte, error) {
	f, w := t.file, &t.window
	f.mu.Lock()
	defer f.mu.Unlock()
	for shortages := 0; ctx.Err() == nil; {
		slowest, fastest := t.positionsLocked()
		isWanted := fastest >= w.end || t.isStoring && fastest >= 0 && w.start < fastest+ReadAhead
		claim := buffers.Ordinary
		// A stalled client would otherwise keep the buffered bytes. Only if they exceed a part do they make up for its memory.
		if freesMemory := t.isStoring && w.end < t.buffered && t.buffered >= partBytes; freesMemory {
			isWanted, claim = true, buffers.Forced
		}
		if !t.isStoring {
			w.start = max(w.start, min(slowest, w.end))
		}
		switch {
		case !isWanted:
			if w.isEmpty() && w.size() > smallWindow {
				w.free()
			}
			t.waitLocked(ctx, nil)
		case !w.isFull():
			return w.span(w.end, min(w.start+w.size(), t.end)), nil
		case w.grow(max(f.table.MaxLead, partBytes), claim): // while the transfer stores, no more than a part
		case t.isStoring && shortages < maxShortages: // other transfers return their memory after each part
			shortages++
			t.sleepLocked(ctx)
		case t.isStoring:
			t.stopStoringLocked()
		case f.IsResumable: // the slower readers ask the origin themselves
			w.start = w.end
		case !t.cutOffLocked():
			t.awaitSlowReadersLocked(ctx)
		}
	}
	return nil, context.Cause(ctx)
}

// positionsLocked returns the offsets of the readers that need any byte from the window or after it. fastest is -1 if none
// needs more than the window has.
func (t *transfer) positionsLocked() (slowest, fastest int64) {
	slowest, fastest = unbounded, -1
	for r := range t.readers {
		if r.offset == r.end {
			continue
		}
		slowest = min(slowest, r.offset)
		if r.end > t.window.end || t.isStoring && r.end > t.window.start {
			fastest = max(fastest, r.offset)
		}
	}
	return slowest, fastest
}

// waitLocked unlocks until a reader has done something, or until the timer, which may be nil, has fired.
func (t *transfer) waitLocked(ctx context.Context, timer <-chan time.Time) {
	t.file.mu.Unlock()
	defer t.file.mu.Lock()
	select {
	case <-timer:
	case <-t.demand:
	case <-ctx.Done():
	}
}

func (t *transfer) sleepLocked(ctx context.Context) {
	t.file.mu.Unlock()
	defer t.file.mu.Lock()
	wait.Sleep(ctx, recheckDelay)
}

// awaitSlowReadersLocked waits briefly for room in a relay's window, and charges that time to all readers that were
// behind. Those that stall together are thus cut off together.
func (t *transfer) awaitSlowReadersLocked(ctx context.Context) {
	var behind []*Reader // one that catches up ends the wait, so this cannot be told afterwards
	for r := range t.readers {
		if r.offset < t.window.end {
			behind = append(behind, r)
		}
	}
	began := time.Now()
	t.waitLocked(ctx, time.After(recheckDelay))
	for _, r := range behind {
		r.heldUp += time.Since(began)
	}
}

// cutOffLocked drops the slowest readers if they have exceeded MaxHoldUp, and reports whether it has. If so, it has unlocked in between.
func (t *transfer) cutOffLocked() bool {
	before, least := len(t.readers), time.Duration(math.MaxInt64)
	for r := range t.readers {
		least = min(least, r.heldUp)
	}
	maps.DeleteFunc(t.readers, func(r *Reader, _ struct{}) bool {
		r.isCutOff = r.offset <= t.window.start && r.heldUp-least >= MaxHoldUp
		return r.isCutOff
	})
	if len(t.readers) == before {
		return false
	}
	t.file.mu.Unlock()
	defer t.file.mu.Lock()
	t.file.table.OnCutOff()
	return true
}
