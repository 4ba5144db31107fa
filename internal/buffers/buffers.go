// Package buffers limits the memory of large answers: those that are being built, written to
// clients, or copied from an origin to Redis.
//
// It keeps five rules:
//
//  1. An owner gets room only while it leaves as much free as it then holds. An owner is a tenant, or
//     the operator.
//  2. One answer for an owner's visitors, and one for its tokens, may exceed that share. It is then
//     counted beside the limit, so it takes nothing from other owners, and may have any size.
//  3. Answers of up to [maxMedium] have their own share and their own excess, so that they do not wait
//     for downloads.
//  4. An answer without room is dropped, and built again after a wait of at most [MaxWait] (holder.go).
//  5. A client that stops reading is cut off while others wait for its room (client.go).
package buffers

import "sync"

const (
	// Uncounted is the size up to which an answer is like the other buffers of its connection, and needs no room.
	Uncounted = 64 << 10
	// maxMedium is the size up to which the kernel usually takes an answer at once.
	maxMedium = 1 << 20
)

// Budget is the limit of one instance. It is safe for concurrent use.
type Budget struct {
	mu         sync.Mutex // guards the following fields, and all reservations
	limit      int64
	used       int64 // in all
	inShares   int64 // the part of used that is no excess
	hasTenants bool
	shares     map[lane]int64 // only those that hold something
	exceeding  map[audience]*reservation
	excess     map[class]int64 // see reservation.excess
	values     map[valueKey]*reservation
	waiters    map[audience][]*waiter // in the order of their arrival; no empty lists
	observe    func(tenant string, s Shortage)
}

// lane is an owner's medium answers, or its others.
type lane struct {
	tenant string
	medium bool
}

// class is a kind of answers, of all owners.
type class struct{ medium, anonymous bool }

// audience is one owner's answers of a class.
type audience struct {
	tenant string
	class
}

func (a audience) lane() lane { return lane{a.tenant, a.medium} }

// New returns a budget of that many bytes, for an instance without tenants.
func New(limit int64) *Budget {
	return &Budget{limit: limit, shares: map[lane]int64{}, exceeding: map[audience]*reservation{}, excess: map[class]int64{},
		values: map[valueKey]*reservation{}, waiters: map[audience][]*waiter{}, observe: func(string, Shortage) {}}
}

// Shortage is what has happened to an answer for lack of room.
type Shortage string

// The shortages.
const (
	Waited   Shortage = "waited"
	TimedOut Shortage = "timed-out"
	CutOff   Shortage = "cut-off"
)

// Observe sets the function that is told of each Shortage. It must precede the first use of b.
func Observe(b *Budget, observe func(tenant string, s Shortage)) { b.observe = observe }

// SetLimit changes the limit. What is already held stays so.
func (b *Budget) SetLimit(bytes int64) { b.change(func() { b.limit = bytes }) }

// SetHasTenants says whether rule 1 applies to the operator, who may otherwise use all of b. b may be nil.
func SetHasTenants(b *Budget, hasTenants bool) {
	if b != nil {
		b.change(func() { b.hasTenants = hasTenants })
	}
}

// Usage returns the bytes that are held, and the limit.
func (b *Budget) Usage() (used, limit int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.used, b.limit
}

// Share is the access of one owner to a budget. The zero value is unlimited.
type Share struct {
	Budget *Budget
	Tenant string // empty for the operator
}

// Claim says how much of a budget an answer may use.
type Claim uint8

const (
	// Ordinary responses can come from the origin instead. They leave a quarter of the budget free.
	Ordinary Claim = iota
	// Essential answers may use that quarter too, and may exceed the share.
	Essential
	// Forced memory is never refused. Something else must limit it.
	Forced
)

// Take takes bytes that belong to no single answer, if rule 1 allows it.
func (s Share) Take(bytes int64, claim Claim) bool {
	b := s.Budget
	if b == nil {
		return true
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.hasRoomLocked(lane{tenant: s.Tenant}, bytes, claim) {
		return false
	}
	b.addLocked(lane{tenant: s.Tenant}, bytes)
	return true
}

// Release returns bytes that were taken.
func (s Share) Release(bytes int64) {
	if b := s.Budget; b != nil {
		b.change(func() { b.addLocked(lane{tenant: s.Tenant}, -bytes) })
	}
}

// hasRoomLocked is rule 1.
func (b *Budget) hasRoomLocked(l lane, bytes int64, claim Claim) bool {
	free := b.limit - b.inShares - bytes
	if claim == Ordinary {
		free -= b.limit / 4
	}
	isAlone := l.tenant == "" && !b.hasTenants
	return claim == Forced || free >= 0 && (isAlone || b.shares[l]+bytes <= free)
}

// mayExceedLocked is rule 2. It ends for a class when so many owners use it that they hold twice the
// limit, or half of it in medium answers. The operator's tokens are exempt, so that they can find out why.
func (b *Budget) mayExceedLocked(a audience) bool {
	most := 2 * b.limit
	if a.medium {
		most = b.limit / 2
	}
	return b.exceeding[a] == nil && (b.excess[a.class] < most || a.tenant == "" && !a.anonymous)
}

func (b *Budget) addLocked(l lane, bytes int64) {
	b.used += bytes
	b.inShares += bytes
	b.shares[l] += bytes
	if b.shares[l] == 0 {
		delete(b.shares, l)
	}
}
