package postgres

import (
	"cmp"
	"container/list"
	"context"
	"errors"
	"sync"
	"time"
)

// reuseTime is the age up to which a released connection stays with its pool although another pool
// has waited longer. Changing pools takes a new login, which must not happen at every query.
const reuseTime = 100 * time.Millisecond

var errPoolClosed = errors.New("the loader is closed")

// allocator divides connections between pools. A query needs a slot, which is the right to use one
// connection. It keeps these rules:
//
//   - A pool gets a slot only if all of its groups are below their limits.
//   - Only slots make a query wait. Where idle connections fill a group, the oldest one is closed.
//   - A free slot goes to the tenant that has the fewest on its database, and there to the pool that
//     has the fewest.
type allocator struct {
	mu      sync.Mutex // also guards the groups, and the pools' and sessions' fields that say so
	groups  map[groupKey]*group
	waiting map[*pool]bool
	tickets uint64
}

func newAllocator() *allocator {
	return &allocator{groups: map[groupKey]*group{}, waiting: map[*pool]bool{}}
}

// processSlots is shared by all loaders, including those that a reload is replacing.
var processSlots = newAllocator()

// groupKey selects connections. A zero field matches all.
type groupKey struct {
	pool                            *pool
	tenant, database, servers, role string
	standby                         bool
}

// group counts the connections that have one key.
type group struct {
	pools int
	slots int
	idle  list.List // of *session, the oldest first
}

// quota is a pool's membership in a group. The limit is the pool's, so that a reload can change it.
type quota struct {
	*group
	key groupKey
	max int // 0 means no limit
	// setting and value name the limit in errors.
	setting string
	value   int
}

type waiter struct {
	ticket  uint64
	granted chan *slot
}

// waitError is the end of a context while a quota was full.
type waitError struct {
	error
	full *quota
}

func (e *waitError) Unwrap() error { return e.error }

func (a *allocator) join(p *pool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, q := range p.quotas {
		if a.groups[q.key] == nil {
			a.groups[q.key] = new(group)
		}
		q.group = a.groups[q.key]
		q.pools++
	}
}

func (a *allocator) leave(p *pool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, q := range p.quotas {
		q.pools--
		if q.pools == 0 {
			delete(a.groups, q.key)
		}
	}
}

// full returns the narrowest quota that has no free slot, or nil. The caller holds the lock.
func (p *pool) full() *quota {
	for _, q := range p.quotas {
		if q.max > 0 && q.slots >= q.max {
			return q
		}
	}
	return nil
}

// reserve waits for a slot, which the caller must release.
func (p *pool) reserve(ctx context.Context) (*slot, error) {
	a := p.allocator
	a.mu.Lock()
	if p.ctx.Err() != nil {
		a.mu.Unlock()
		return nil, errPoolClosed
	}
	p.users.Add(1)
	if p.full() == nil { // then no pool that waits could use the slot
		defer a.mu.Unlock()
		return p.grant(), nil
	}
	a.tickets++
	w := waiter{a.tickets, make(chan *slot, 1)}
	queued := p.waiters.PushBack(w)
	a.waiting[p] = true
	a.mu.Unlock()

	select {
	case s := <-w.granted:
		return s, nil
	case <-ctx.Done():
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(w.granted) > 0 {
		return <-w.granted, nil
	}
	p.dequeue(queued)
	p.users.Done()
	return nil, &waitError{ctx.Err(), p.full()}
}

func (p *pool) dequeue(e *list.Element) waiter {
	w := p.waiters.Remove(e).(waiter)
	if p.waiters.Len() == 0 {
		delete(p.allocator.waiting, p)
	}
	return w
}

// grant takes a slot, with the pool's newest idle connection if it has one. The caller holds the lock.
func (p *pool) grant() *slot {
	s := &slot{pool: p}
	if newest := p.own.idle.Back(); newest != nil {
		s.session = newest.Value.(*session)
		s.session.unpark()
	}
	for _, q := range p.quotas {
		q.slots++
		if q.max > 0 && q.slots+q.idle.Len() > q.max {
			s.evicted = append(s.evicted, q.evict())
		}
	}
	return s
}

// evict starts to close the group's oldest idle connection, and returns it. The caller holds the lock.
func (g *group) evict() *session {
	oldest := g.idle.Front().Value.(*session)
	oldest.discard()
	return oldest
}

// free ends a slot. kept is its connection if that can be used again, and otherwise nil.
func (p *pool) free(kept *session) {
	defer p.users.Done()
	a := p.allocator
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, q := range p.quotas {
		q.slots--
	}
	var preferred *pool
	if kept != nil {
		kept.park()
		if kept.resets != p.resets {
			kept.discard()
		} else if time.Since(kept.opened) < reuseTime {
			preferred = p
		}
	}
	for next := a.next(preferred); next != nil; next = a.next(nil) {
		next.dequeue(next.waiters.Front()).granted <- next.grant()
	}
}

// next returns the waiting pool whose turn it is, or nil if none can have a slot.
func (a *allocator) next(preferred *pool) (best *pool) {
	ticket := func(p *pool) uint64 {
		if p == preferred {
			return 0
		}
		return p.waiters.Front().Value.(waiter).ticket
	}
	for p := range a.waiting {
		if p.full() != nil {
			continue
		}
		if best == nil || cmp.Or(p.share.slots-best.share.slots, p.own.slots-best.own.slots, cmp.Compare(ticket(p), ticket(best))) < 0 {
			best = p
		}
	}
	return best
}
