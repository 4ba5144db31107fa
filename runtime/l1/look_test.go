package l1

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/frame"
	"github.com/cocache/cocache/runtime/policy"
)

func TestLookingOnEveryServer(t *testing.T) { everywhere(t, looks) }

var looks = []behaviour{
	{"whatever is under a key is told, and left alone", func(w *world) {
		whole := inBytes(w, entry.Entry{State: entry.Value, Until: entry.Never, Body: entry.Body{Payload: "v"}})
		for name, c := range map[string]struct {
			make  func()
			kind  Kind
			state entry.State
		}{
			"nothing":      {func() {}, Miss, 0},
			"a lease":      {func() { w.lease(w.b, "k") }, Held, entry.Lease},
			"a value":      {func() { w.put("k", value("v")) }, Hit, entry.Value},
			"an absence":   {func() { w.put("k", Fill{State: entry.Negative, TTL: time.Hour}) }, Hit, entry.Negative},
			"a stale copy": {func() { w.put("k", value("v")); w.a.Invalidate(ctx, []string{"k"}, Remains{StaleTTL: time.Minute}) }, Miss, entry.Stale},
			"a tombstone":  {func() { w.a.DropIfNewer(ctx, "k", 7, Remains{TombstoneTTL: day}) }, Miss, entry.Tombstone},
			"a newer one":  {func() { w.do("SET", prefix+"k", whole[:2]+"4"+whole[3:]) }, Newer, 0},
			"a long one":   {func() { w.put("k", short(0, long)) }, Unreadable, 0},
			"foreign text": {func() { w.do("SET", prefix+"k", "text") }, Unreadable, 0},
			"empty text":   {func() { w.do("SET", prefix+"k", "") }, Unreadable, 0},
			"a list":       {func() { w.do("RPUSH", prefix+"k", "item") }, ForeignType, 0},
		} {
			w.onEach("FLUSHALL")
			c.make()
			before := w.dump("k")
			h, err := w.a.Inspect(ctx, "k", 0)
			if err != nil || h.Kind != c.kind || h.Entry.State != c.state {
				w.Errorf("%s: %+v, %v", name, h, err)
			}
			if after := w.dump("k"); after != before {
				w.Errorf("%s: looking changed %q to %q", name, before, after)
			}
		}
	}},
	{"a lease tells its holder, and its end by the server's clock", func(w *world) {
		token := w.lease(w.b, "k")
		h, err := w.a.Inspect(ctx, "k", 0)
		if left := h.Entry.Until - h.Now; err != nil || h.Entry.Token != token || left <= 540_000 || left > 600_000 {
			w.Errorf("%+v, %v", h, err)
		}
	}},
	{"a set tells its size and its end", func(w *world) {
		s := Sets{Namespace: w.a}
		if h, err := s.Inspect(ctx, "k", 0); err != nil || h.Kind != Miss {
			w.Errorf("without a set: %+v, %v", h, err)
		}
		s.Add(ctx, "k", []string{"a", "b"}, time.Hour, 10)
		h, err := s.Inspect(ctx, "k", 0)
		if left := h.Entry.Until - h.Now; err != nil || h.Kind != Hit || h.Size != 2 || left <= 3_500_000 || left > 3_600_000 {
			w.Errorf("%+v, %v", h, err)
		}
		s.Add(ctx, "k", []string{"c"}, policy.Forever, 10)
		if h, err := s.Inspect(ctx, "k", 0); err != nil || h.Entry.Until != entry.Never {
			w.Errorf("for ever: %+v, %v", h, err)
		}
		w.do("SET", prefix+"text", "text")
		if h, err := s.Inspect(ctx, "text", 0); err != nil || h.Kind != ForeignType {
			w.Errorf("a text: %+v, %v", h, err)
		}
	}},
	{"every key of the namespace comes, and no other's", func(w *world) {
		want := []string{"", "*", "[a]", `\`, "a\x00b", "\xff", "}", "n:k", "ключ"}
		for i := range 2500 {
			want = append(want, fmt.Sprint("key ", i))
		}
		for part := range slices.Chunk(want, 500) {
			for _, err := range w.a.PutAll(ctx, fills(part)) {
				if err != nil {
					w.Fatal(err)
				}
			}
		}
		for _, name := range []string{"n2", "nn", "N", "n.", "m"} {
			if err := w.client.Namespace(name, w.nodeA).Put(ctx, "k", value("v")); err != nil {
				w.Fatal(err)
			}
		}
		found := map[string]bool{}
		err := w.a.EachKey(ctx, func(keys []string) error { // which may remove them
			for _, key := range keys {
				found[key] = true
			}
			return errors.Join(w.a.Invalidate(ctx, keys, Remains{})...)
		})
		if err != nil || len(found) != len(want) {
			w.Errorf("%d keys of %d, %v", len(found), len(want), err)
		}
		for _, key := range want {
			if !found[key] {
				w.Errorf("%q did not come", key)
			}
		}
		if n := w.onEach("DBSIZE"); n != 5 {
			w.Errorf("%d keys of others are left, want 5", n)
		}
	}},
	{"a name is no pattern", func(w *world) {
		for _, name := range []string{"a*", "a?", "a[bc]", `a\`, "ab", "a"} {
			if err := w.client.Namespace(name, w.nodeA).Put(ctx, "of "+name, value("v")); err != nil {
				w.Fatal(err)
			}
		}
		for _, name := range []string{"a*", "a?", "a[bc]", `a\`, "a"} {
			var found []string
			err := w.client.Namespace(name, w.nodeA).EachKey(ctx, func(keys []string) error {
				found = append(found, keys...)
				return nil
			})
			if err != nil || !slices.Equal(found, []string{"of " + name}) {
				w.Errorf("%s has %q, %v", name, found, err)
			}
		}
	}},
	{"a search ends with who wants no more", func(w *world) {
		w.put("k", value("v"))
		enough := errors.New("enough")
		if err := w.a.EachKey(ctx, func([]string) error { return enough }); err != enough {
			w.Errorf("got %v", err)
		}
		gone, cancel := context.WithCancel(ctx)
		cancel()
		w.failed(w.a.EachKey(gone, func([]string) error { w.Error("a key came"); return nil }), false)
	}},
	{"a reset is told to everybody", func(w *world) {
		next := w.overhear()
		if err := w.a.TellReset(ctx); err != nil {
			w.Fatal(err)
		}
		if _, err := frame.Decode(next()); !errors.Is(err, frame.ErrBad) { // which is what asks for it
			w.Errorf("got %v", err)
		}
	}},
}

// dump is all that Redis has under a key.
func (w *world) dump(key string) string {
	w.Helper()
	kind, _ := w.do("TYPE", prefix+key).ToString()
	if kind != "string" {
		return kind
	}
	return w.bytes(key)
}

func inBytes(w *world, e entry.Entry) string {
	w.Helper()
	text, err := entry.Encode(e)
	if err != nil {
		w.Fatal(err)
	}
	return text
}

func fills(keys []string) []KeyFill {
	all := make([]KeyFill, len(keys))
	for i, key := range keys {
		all[i] = KeyFill{Key: key, Fill: value(strings.ToUpper(key))}
	}
	return all
}
