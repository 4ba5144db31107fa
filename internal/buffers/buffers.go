// Package buffers limits the memory that the proxy holds for responses on their way to Redis or to
// clients. A response that gets none is streamed from its origin. Where that is impossible, its
// request waits for a Room.
package buffers

import "sync"

// Budget is the limit of one instance. It is safe for concurrent use.
type Budget struct {
	mu          sync.Mutex
	limit, used int64            // guarded by mu
	byTenant    map[string]int64 // guarded by mu; only tenants that hold something
	waiters     []*waiter        // guarded by mu; in the order of their arrival
	exceeding   *Holder          // guarded by mu; the one that may exceed the limit, or nil
}

// New returns a budget of that many bytes.
func New(limit int64) *Budget { return &Budget{limit: limit, byTenant: map[string]int64{}} }

// SetLimit changes the limit. What is already held stays so.
func (b *Budget) SetLimit(bytes int64) { b.change(func() { b.limit = bytes }) }

// Usage returns the bytes that are held, and the limit.
func (b *Budget) Usage() (used, limit int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.used, b.limit
}

// Share is the access of one tenant to a budget. The zero value is unlimited.
type Share struct {
	Budget *Budget
	Tenant string // empty for the operator's own namespaces, which may use all of it
}

// Claim says how much of a budget a response may use.
type Claim uint8

const (
	// Ordinary responses can come from the origin instead. They leave a quarter of the budget free.
	Ordinary Claim = iota
	// Essential responses may use that quarter too.
	Essential
	// Transferred memory was counted until just now, and is never refused.
	Transferred
)

// Take takes bytes if there is room. A tenant must leave as much free as it then holds, so that
// it cannot take the whole budget.
func (s Share) Take(bytes int64, claim Claim) bool {
	b := s.Budget
	if b == nil {
		return true
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.hasRoomLocked(s.Tenant, bytes, claim) {
		return false
	}
	b.addLocked(s.Tenant, bytes)
	return true
}

// Release returns bytes that were taken.
func (s Share) Release(bytes int64) {
	if b := s.Budget; b != nil {
		b.change(func() { b.addLocked(s.Tenant, -bytes) })
	}
}

func (b *Budget) hasRoomLocked(tenant string, bytes int64, claim Claim) bool {
	free := b.limit - b.used - bytes
	if claim == Ordinary {
		free -= b.limit / 4
	}
	return claim == Transferred || free >= 0 && (tenant == "" || b.byTenant[tenant]+bytes <= free)
}

func (b *Budget) addLocked(tenant string, bytes int64) {
	b.used += bytes
	b.byTenant[tenant] += bytes
	if b.byTenant[tenant] == 0 {
		delete(b.byTenant, tenant)
	}
}
