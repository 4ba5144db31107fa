package conformance

import (
	"context"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/store"
	"github.com/cocache/cocache/tests/support/wire"
)

// What every type beside cache keeps (J): what it can do, the writer order (E), and what
// becomes of a write that fails (H).
var types = []claim{
	{"J1 J4 J6 J7 J8 J28", "a type offers its own writes only, so no store can be invalidated", func(w *world) {
		for value, writes := range map[any]string{
			&cache.Versioned{}: "Evict ExpireTags Invalidate InvalidateAll InvalidateEverything InvalidateIfNewer InvalidateNamespace InvalidatePrefixes InvalidateTags Purge PutIfNewer",
			&store.Store{}:     "Delete DeleteIfMatch Put PutAll PutIfMatch",
			&store.Versioned{}: "DeleteIfNewer Purge PutIfNewer",
			&store.Sets{}:      "Add Clear Remove Replace",
		} {
			var names []string
			for method := range reflect.TypeOf(value).Methods() {
				names = append(names, method.Name)
			}
			// Underlying is how the host wires a namespace. Neither a listener nor runtime/cocache offers it.
			reads := strings.Fields("AtHand Backlog ClearLocal Close Contains ContainsEach Explain Get GetAll GetWith LoadUncached Members MembersWithin Page Peek Policy Read Retire Scan Size Stats Underlying WithMaxAge")
			names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(reads, name) })
			if got := strings.Join(names, " "); got != writes {
				w.Errorf("%T offers %s, want %s", value, got, writes)
			}
		}
	}, virtualTime},

	{"E2 E5 E6 J4 J6 J7 J8 J11", "a write is one script, which changes the key and tells every instance, also one that knows of no value", func(w *world) {
		others := w.writes()
		for n, x := range w.writes() {
			others[n].want(x.key, x.none)
			x.start(x.key)
			others[n].follows(x.key, x.first, 0)
			x.sends(x.verb, x.must)
			x.want(x.key, x.leaves)
			others[n].follows(x.key, x.leaves, 0)
		}
	}, everywhere},

	{"E2 E5 E6", "a copy that a reader of the writer's own instance makes while a write is on its way goes when it is done", func(w *world) {
		for _, x := range w.writes() {
			start := func(key string) {
				w.do("DEL", at(key)) // a store may have used the key, and a cache would leave its value
				x.start(key)
			}
			key, _, writing := x.between(x.verb, func(_ context.Context, key string) error { return x.do(key) }, start,
				func(_ string, r *reading) bool { return r.isDone() && text(r.found) == x.first })
			if _, err := writing.wait(); err != nil {
				w.Fatalf("%s: %v", x.key, err)
			}
			x.want(key, x.leaves)
		}
	}, virtualTime},

	{"E14 F23", "where scripts may not publish, each kind of write is told right after its script", func(w *world) {
		w.allow("&cocache:inv:n")
		others := w.writes()
		for n, x := range w.writes(mayPublishOnly) {
			x.start(x.key)
			others[n].want(x.key, x.first)
			x.sends(x.verb+" publish", x.must)
			others[n].follows(x.key, x.leaves, 0)
		}
	}, realRedis},

	{"E15", "where telling fails each kind of write fails, and leaves the key as it was", func(w *world) {
		for _, x := range w.writes() {
			x.start(x.key)
			before := w.content(x.key)
			w.do("ACL", "SETUSER", "default", "-publish")
			w.wantFailed(x.try(), false)
			w.do("ACL", "SETUSER", "default", "+publish")
			if after := w.content(x.key); after != before {
				w.Fatalf("%s: redis holds %q, before %q", x.key, after, before)
			}
		}
	}, realRedis},

	{"E9 H16", "after a write of unknown outcome its instance and the others read what it leaves, also when it is carried out late", func(w *world) {
		others := w.writes()
		for n, x := range w.writes() {
			for _, write := range []func() error{
				func() error { return x.unanswered(x.try) },
				func() error { return x.late(x.verb, x.try) },
			} {
				x.start(x.key)
				others[n].follows(x.key, x.first, 0)
				w.wantFailed(write(), true)
				x.connect()
				x.follows(x.key, x.leaves, time.Second)
				others[n].follows(x.key, x.leaves, time.Second)
			}
		}
	}, virtualTime},

	{"H15 H18 J27 J33", "a write that fails has dropped this instance's copy, is its caller's to know of, and is never repeated", func(w *world) {
		writes := w.writes()
		for _, x := range writes {
			x.start(x.key)
		}
		var failing []*task
		for _, x := range writes {
			x.sever()
			failing = append(failing, w.later(x.try))
		}
		for _, writing := range failing {
			w.fails(writing.wait)
		}
		for _, x := range writes {
			x.wire.Forget()
			x.wire.Down(nil)
		}
		for _, x := range writes {
			x.reaches()
		}
		w.longEnough()
		for _, x := range writes {
			if slices.Contains(x.sent(), x.verb) {
				w.Fatalf("%s was tried again", x.key)
			}
		}
		for _, x := range writes {
			x.connect()
			x.sends(x.asks, func() { x.want(x.key, x.first) })
		}
	}, everywhere},
}

// unanswered runs a write whose answer is lost.
func (i *node) unanswered(write func() error) error {
	i.w.Helper()
	i.connect()
	i.wire.Mute(wire.Commands, true)
	defer i.wire.Mute(wire.Commands, false)
	return write()
}

// late runs a write whose connection breaks before it has reached Redis, which it does
// all the same.
func (i *node) late(verb string, write func() error) error {
	i.w.Helper()
	i.connect()
	i.wire.Slow(wire.Commands, 600*time.Millisecond)
	writing := i.w.later(write)
	i.isSending(verb)
	i.wire.Slow(wire.Commands, 0)
	i.wire.Cut(wire.Commands)
	return writing.wait()
}
