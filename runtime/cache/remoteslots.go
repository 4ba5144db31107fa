package cache

import (
	"sync"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/l1"
)

// A lease can end on another instance, so the granting instance asks L1 which of its
// leases still hold. It asks more often while slots are scarce.
const (
	slotCheckBusy = 50 * time.Millisecond
	slotCheckIdle = time.Second
)

// remoteSlots tracks the leases that this instance has granted. Each occupies one slot
// of loads.max-concurrent, like a loader call.
type remoteSlots struct {
	mu     sync.Mutex
	leases map[entry.Token]remoteSlot // guarded by mu; nil while reapSlots is not running
}

type remoteSlot struct {
	key     string
	expires time.Time
	bytes   int64 // counted toward Options.MaxLeaseBytes
}

// keepSlot takes over a load's slot and its lease bytes until the lease ends. The caller must be a
// task that Close waits for.
func (r *Remote) keepSlot(l *load, ttl time.Duration) {
	r.slots.mu.Lock()
	defer r.slots.mu.Unlock()
	if r.slots.leases == nil {
		r.slots.leases = map[entry.Token]remoteSlot{}
		r.cache.tasks.Go(r.reapSlots)
	}
	r.slots.leases[l.token] = remoteSlot{l.key, time.Now().Add(ttl), l.leaseBytes}
	l.leaseBytes = 0
}

// freeSlot releases the slot of a lease, if this instance holds one.
func (r *Remote) freeSlot(token entry.Token) {
	r.slots.mu.Lock()
	defer r.slots.mu.Unlock()
	r.freeSlotLocked(token)
}

func (r *Remote) freeSlotLocked(token entry.Token) {
	if slot, ok := r.slots.leases[token]; ok {
		delete(r.slots.leases, token)
		r.cache.leasedBytes.Add(-slot.bytes)
		r.cache.limiter.Release()
	}
}

// reapSlots frees the slots of ended leases until none is left or the cache closes. The
// leases themselves survive Close, because other instances accept their tickets.
func (r *Remote) reapSlots() {
	c, ticker := r.cache, time.NewTicker(slotCheckBusy)
	defer ticker.Stop()
	for checked := time.Now(); ; {
		select {
		case <-ticker.C:
		case <-c.life.Done():
		}
		leases := r.liveSlots()
		if len(leases) == 0 {
			return
		}
		policy := c.tiers.Policy()
		active, _ := c.limiter.Usage()
		if 2*active < policy.Loads.MaxConcurrent && time.Since(checked) < slotCheckIdle {
			continue
		}
		checked = time.Now()
		for i, status := range r.l1.CheckLeases(c.life, leases, policy.LeaseTTL) {
			if status.Err == nil && status.Left == 0 {
				r.freeSlot(leases[i].Token)
			}
		}
	}
}

// liveSlots frees the slots of expired leases and returns the other leases. If there are
// none, reapSlots must return.
func (r *Remote) liveSlots() (leases []l1.KeyToken) {
	r.slots.mu.Lock()
	defer r.slots.mu.Unlock()
	now, closed := time.Now(), r.cache.life.Err() != nil
	for token, slot := range r.slots.leases {
		if closed || now.After(slot.expires) {
			r.freeSlotLocked(token)
		} else {
			leases = append(leases, l1.KeyToken{Key: slot.key, Token: token})
		}
	}
	if len(leases) == 0 {
		r.slots.leases = nil
	}
	return leases
}
