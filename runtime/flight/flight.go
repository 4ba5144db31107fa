// Package flight merges concurrent loads of one key in this process into one.
//
// It owns the register of flights and the rule of who may join: a reader joins
// a flight only if that flight has not yet taken its stamp, or took it at or
// after the moment the reader came; otherwise the flight may carry what an
// invalidation the reader knows of has outdated, and the reader leads a new one
// (invariant I9). A flight leaves the register before it publishes and before
// it is cancelled, so nobody joins a finished or dying one. What a flight does
// is its leader's business.
package flight

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/cocache/cocache/internal/lazyctx"
	"github.com/cocache/cocache/runtime/stamp"
)

// Serial numbers flights in the order in which they began, over all groups.
type Serial uint64

var serials atomic.Uint64

// Now is the serial of the latest flight.
func Now() Serial { return Serial(serials.Load()) }

// ErrAbandoned is the cause of a flight's cancellation when nobody waits for
// it any more.
var ErrAbandoned = errors.New("the load was canceled because no caller is waiting for it")

// Group is one namespace's register of flights; the zero Group is empty.
type Group[R any] struct {
	mu      sync.Mutex
	flights map[string]*Flight[R] // guarded by mu
}

// Flight is one load of one key. Many end with their leader's first look, so what it takes to
// be waited for, or to outlive the leader, is made when it is needed.
type Flight[R any] struct {
	Key    string
	serial Serial
	ctx    *lazyctx.Context // from Launch on
	end    *end[R]          // set under Group.mu, once, by the first who will wait

	stage   stage       // guarded by Group.mu
	stamp   stamp.Stamp // guarded by Group.mu; set from stamped on
	callers int         // guarded by Group.mu
	asks    int         // guarded by Group.mu; numbers what the leader asked so far
	waiters *waiters[R] // guarded by Group.mu; nil until one comes, as to most flights none does
}

// end is how a flight ended.
type end[R any] struct {
	done   chan struct{} // closed once result is set
	late   atomic.Bool   // it ran too long
	result R
	ctx    lazyctx.Context // the flight's, if it is launched
}

func (f *Flight[R]) awaitLocked() {
	if f.end == nil {
		f.end = &end[R]{done: make(chan struct{})}
	}
}

// waiters are what a flight has for those who do not lead it.
type waiters[R any] struct {
	offered R             // the latest
	lasting bool          // those who join later are offered it too
	offer   chan struct{} // closed at the next
	overdue chan struct{} // closed when it ran too long
}

func (f *Flight[R]) waitersLocked() *waiters[R] {
	if f.waiters == nil {
		f.waiters = &waiters[R]{offer: make(chan struct{}), overdue: make(chan struct{})}
	}
	return f.waiters
}

func (w *waiters[R]) show(answer R, lasting bool) {
	close(w.offer)
	w.offered, w.lasting, w.offer = answer, lasting, make(chan struct{})
}

var alreadyOffered = func() chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}()

type stage uint8

const (
	registered stage = iota
	stamped          // has taken its stamp
	begun            // the loader runs: no longer cancelled when abandoned
)

// Seat is a caller's place in a flight.
type Seat struct {
	Leads bool
	// Offered is closed when something is offered to waiters; nil for the leader.
	Offered <-chan struct{}
	// Overdue is closed when the flight ran too long; nil for the leader, who loads however long it takes.
	Overdue <-chan struct{}
	asks    int // asked before the caller came
}

// Came reports whether the caller had come before the question of that number
// was asked.
func (s Seat) Came(ask int) bool { return s.asks < ask }

// Join registers the caller, who saw the stamp noted when it came and joins only
// flights after a serial, with the key's flight, or makes a new flight that it
// leads. A leader must Finish or Launch it; whoever waits must Leave.
func (g *Group[R]) Join(key string, noted stamp.Stamp, after Serial) (*Flight[R], Seat) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if f := g.flights[key]; f != nil && f.serial > after && (f.stage < stamped || !f.stamp.Before(noted)) {
		f.callers++
		f.awaitLocked()
		w := f.waitersLocked()
		seat := Seat{Offered: w.offer, Overdue: w.overdue, asks: f.asks}
		if w.lasting {
			seat.Offered = alreadyOffered
		}
		return f, seat
	}
	f := &Flight[R]{Key: key, serial: Serial(serials.Add(1)), callers: 1}
	if g.flights == nil {
		g.flights = make(map[string]*Flight[R])
	}
	g.flights[key] = f // an outdated flight keeps its callers
	return f, Seat{Leads: true}
}

// Launch makes the flight independent of its leader, who then waits like the others. Its
// context has the values of ctx, but not its cancellation.
func (g *Group[R]) Launch(ctx context.Context, f *Flight[R]) {
	g.mu.Lock()
	defer g.mu.Unlock()
	f.awaitLocked()
	f.ctx = &f.end.ctx
	f.ctx.BeginDetached(ctx)
}

// Ask numbers a question that the leader is about to ask, from 1.
func (g *Group[R]) Ask(f *Flight[R]) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	f.asks++
	return f.asks
}

// Offer shows waiters an answer that they may take before the end.
func (g *Group[R]) Offer(f *Flight[R], answer R) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if w := f.waiters; w != nil {
		w.show(answer, false)
	}
}

// Announce is Offer for present and future waiters.
func (g *Group[R]) Announce(f *Flight[R], answer R) {
	g.mu.Lock()
	defer g.mu.Unlock()
	f.waitersLocked().show(answer, true)
}

// Offered tells a waiter the latest answer that was offered, and what is closed at the next.
func (g *Group[R]) Offered(f *Flight[R]) (answer R, next <-chan struct{}) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return f.waiters.offered, f.waiters.offer
}

// Stamped says that the flight has taken its stamp.
func (g *Group[R]) Stamped(f *Flight[R], s stamp.Stamp) {
	g.mu.Lock()
	defer g.mu.Unlock()
	f.stage, f.stamp = stamped, s
}

// Begin says that the loader is about to run; false when the flight was
// abandoned before.
func (g *Group[R]) Begin(f *Flight[R]) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if f.ctx.Err() != nil {
		return false
	}
	f.stage = begun
	return true
}

// Leave ends a caller's part in the flight. The last one to leave a flight
// whose loader has not begun takes it off the register and cancels it.
func (g *Group[R]) Leave(f *Flight[R]) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if f.callers--; f.callers > 0 || f.stage == begun {
		return
	}
	g.removeLocked(f)
	f.ctx.Cancel(ErrAbandoned)
}

// Overdue takes a flight that runs too long off the register and tells its
// callers.
func (g *Group[R]) Overdue(f *Flight[R]) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.removeLocked(f)
	f.end.late.Store(true)
	if f.waiters != nil {
		close(f.waiters.overdue)
	}
}

// Finish takes the flight off the register and then publishes its result.
func (g *Group[R]) Finish(f *Flight[R], result R) {
	g.mu.Lock()
	g.removeLocked(f)
	g.mu.Unlock()
	if f.end != nil {
		f.end.result = result
		close(f.end.done)
	}
	if f.ctx != nil {
		f.ctx.Cancel(nil)
	}
}

// removeLocked takes f off by identity: a newer flight of the key stays.
func (g *Group[R]) removeLocked(f *Flight[R]) {
	if g.flights[f.Key] == f {
		delete(g.flights, f.Key)
	}
}

// Context is the flight's own, once it is launched.
func (f *Flight[R]) Context() context.Context { return f.ctx }

// Done is closed when the flight has published.
func (f *Flight[R]) Done() <-chan struct{} { return f.end.done }

// WasOverdue reports whether the flight ran too long.
func (f *Flight[R]) WasOverdue() bool { return f.end.late.Load() }

// Result is what was published; valid once Done is closed.
func (f *Flight[R]) Result() R { return f.end.result }
