package cache

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cocache/cocache/runtime/flight"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/stack"
	"github.com/cocache/cocache/runtime/stamp"
)

// result is what a flight publishes, or offers its waiters before.
type result struct {
	found Lookup
	err   error
	ask   int // the question that brought a stale answer
}

// wish is what a reader of a miss brings along.
type wish struct {
	own      loader.Loader // its own loader; nil: the namespace's
	fresh    bool          // it takes no stale value
	maxStale time.Duration // nor one that was invalidated longer ago; 0: any
	latest   bool          // it takes no answer to a question that was asked before it came
	anew     bool          // it wants a load, whatever L1 holds
}

// takes reports whether a stale value will do.
func (w wish) takes(stale Lookup) bool {
	return !w.fresh && (w.maxStale == 0 || stale.StaleFor <= w.maxStale)
}

// miss joins or leads the key's flight (step 2) and waits for it. It goes on
// until the answer suits: a reader with its own loader takes none from readers
// who had no loader, and a reader who wants no stale value, or came too late
// for it, takes none. Who wants the latest waits for at most two flights: the
// second began after it came.
func (c *Cache) miss(ctx context.Context, key string, w wish) (Lookup, error) {
	if err := c.mayMiss(ctx, key); err != nil {
		return Lookup{}, err
	}
	flights, came, after := c.register(w), flight.Now(), begun(ctx)
	for {
		f, seat := flights.Join(key, c.stamps.Note(key), after)
		if seat.Leads {
			return c.lead(ctx, f, w)
		}
		if r := c.wait(ctx, f, seat, w); c.suits(r, seat, w) {
			return r.found, r.err
		}
		if w.latest {
			w.latest, after = false, came
		}
	}
}

// mayMiss says why a key gets no flight.
func (c *Cache) mayMiss(ctx context.Context, key string) error {
	if loading(ctx, c, key) {
		return ErrRecursion
	}
	return c.checkKey(key)
}

// lead ends a flight by a glance, or else launches it and waits.
func (c *Cache) lead(ctx context.Context, f *flight.Flight[result], w wish) (Lookup, error) {
	if !c.enter() {
		c.register(w).Finish(f, result{err: ErrClosed})
		return Lookup{}, ErrClosed
	}
	g := c.glanceAt(ctx, f, w)
	if seen, ended := c.see(ctx, f, &g, nil); ended {
		c.tasks.Done()
		return seen.found, nil
	}
	c.register(w).Launch(ctx, f)
	go c.fly(f, w, g)
	r := c.wait(ctx, f, flight.Seat{Leads: true}, w)
	return r.found, r.err
}

// register is where the flights of such readers are: a load that somebody demanded is
// not for those whom L1 can answer.
func (c *Cache) register(w wish) *flight.Group[result] {
	if w.anew {
		return &c.demanded
	}
	return &c.flights
}

// suits reports whether the caller may take the answer of a flight that another leads: it
// may be stale, or old, or of a reader who had no loader, or have been too much for a batch.
func (c *Cache) suits(r result, seat flight.Seat, w wish) bool {
	switch {
	case !seat.Leads && tooMuch(r):
		return false
	case w.own != nil && nothingKnown(r), c.loader != nil && r.found.Kind == Unpopulated:
		return false
	case w.latest && r.err == nil && !seat.Came(r.ask):
		return false
	}
	return r.found.Source != FromStale || w.takes(r.found) && seat.Came(r.ask)
}

func tooMuch(r result) bool {
	refused, ok := errors.AsType[*InvalidError](r.err)
	return ok && refused.What == "batch"
}

// nothingKnown: the answer of a read that had no loader.
func nothingKnown(r result) bool {
	_, unreadable := errors.AsType[*ReadError](r.err)
	return unreadable || r.err == nil && r.found.Source == FromNone
}

// wait is a caller's part in a flight: until it publishes or offers what the
// caller takes, is overdue, or the caller's own context ends.
func (c *Cache) wait(ctx context.Context, f *flight.Flight[result], seat flight.Seat, w wish) result {
	flights := c.register(w)
	defer flights.Leave(f)
	c.counts.waiters.Add(1)
	defer c.counts.waiters.Add(-1)
	offered := seat.Offered
	for {
		var r result
		select {
		case <-f.Done():
			if r = f.Result(); !seat.Leads && f.WasOverdue() { // what came late is its leader's alone
				r = result{err: &LoadTimeoutError{c.policy.Loads.Timeout}}
			}
		case <-offered:
			if r, offered = flights.Offered(f); !c.suits(r, seat, w) {
				continue
			}
		case <-seat.Overdue:
			return result{err: &LoadTimeoutError{c.policy.Loads.Timeout}}
		case <-ctx.Done():
			return result{err: context.Cause(ctx)}
		}
		r.found.Joined = !seat.Leads
		return r
	}
}

// fly leads a flight and publishes its result once it is off the register.
func (c *Cache) fly(f *flight.Flight[result], w wish, g glance) {
	defer c.tasks.Done() // as which its leader entered
	stack.Grow()
	seen, ended := c.see(f.Context(), f, &g, nil)
	if ended {
		return
	}
	r := c.readFor(f, w)
	r.unanswered = seen.err
	if w.own != nil {
		r.source = w.own
	}
	way := r.through
	if w.anew {
		way = r.again
	}
	found, err := way()
	c.register(w).Finish(f, result{found, err, r.asked})
}

// stamp takes the stamp that serves whatever the flight asks from now on (step 3).
func (c *Cache) stamp(flights *flight.Group[result], f *flight.Flight[result]) stamp.Stamp {
	noted := c.stamps.Note(f.Key)
	flights.Stamped(f, noted)
	return noted
}

// readFor begins a flight's way through the tiers.
func (c *Cache) readFor(f *flight.Flight[result], w wish) read {
	noted := c.stamp(c.register(w), f)
	return read{Cache: c, flight: f, source: c.loader, ctx: f.Context(), key: f.Key, noted: noted, wish: w, sent: c.l2.Now()}
}

// askNext numbers a question to L1.
func (r *read) askNext() int { return r.register(r.wish).Ask(r.flight) }

// offer shows waiters a stale answer.
func (r *read) offer(answer result) { r.register(r.wish).Offer(r.flight, answer) }

// begin tells that the loader is about to run; false: nobody wants it any more.
func (r *read) begin() bool {
	if r.flight == nil {
		return r.life.Err() == nil
	}
	return r.register(r.wish).Begin(r.flight)
}

// overdue tells that the load has taken too long.
func (r *read) overdue() {
	if r.flight != nil {
		r.register(r.wish).Overdue(r.flight)
	}
}

// chain is the load under way in a context, and the one that asked for it.
type chain struct {
	cache *core
	keys  []string
	began flight.Serial // no flight before it knows what the load may have to know
	outer *chain
}

type chainKey struct{}

// loading reports whether ctx belongs to a load of the key.
func loading(ctx context.Context, c *Cache, key string) bool {
	link, _ := ctx.Value(chainKey{}).(*chain)
	for ; link != nil; link = link.outer {
		if link.cache == c.core && slices.Contains(link.keys, key) {
			return true
		}
	}
	return false
}

// loadingAny reports whether ctx belongs to any load: what goes into a fresh value
// must not be older than its load, so it is no copy, no stale value and no answer of
// a flight that began before.
func loadingAny(ctx context.Context) bool { return ctx.Value(chainKey{}) != nil }

// begun is the last flight before the load that ctx belongs to, 0 outside one.
func begun(ctx context.Context) flight.Serial {
	if link, ok := ctx.Value(chainKey{}).(*chain); ok {
		return link.began
	}
	return 0
}

// withLoading marks ctx as the load of keys.
func withLoading(ctx context.Context, c *Cache, keys ...string) context.Context {
	outer, _ := ctx.Value(chainKey{}).(*chain)
	return context.WithValue(ctx, chainKey{}, &chain{c.core, keys, flight.Now(), outer})
}
