package l1

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/policy"
)

func TestTagsOnEveryServer(t *testing.T) { everywhere(t, tagBehaviours) }

func (w *world) journalKey() string { return w.a.client.tagKey(w.a.name, "") }

func (w *world) bookmark() Bookmark {
	w.Helper()
	b, err := w.a.Bookmark(ctx)
	if err != nil {
		w.Fatal(err)
	}
	return b
}

func (w *world) invalidateTags(tags ...string) {
	w.Helper()
	for _, err := range w.b.InvalidateTags(ctx, tags) {
		if err != nil {
			w.Fatal(err)
		}
	}
}

// expectSince checks which of the tags a to d the journal reports after a bookmark.
func (w *world) expectSince(b Bookmark, want ...string) {
	w.Helper()
	journal, err := w.a.JournalSince(ctx, b)
	got := slices.DeleteFunc([]string{"a", "b", "c", "d"}, func(tag string) bool { return !journal.Contains(tag) })
	if err != nil || !slices.Equal(got, want) {
		w.Errorf("invalidated %q, %v; want %q", got, err, want)
	}
}

func (w *world) expectWitness(witness entry.Witness, want error) {
	w.Helper()
	witness.Namespace = w.a.name
	if got := w.b.CheckWitnesses(ctx, []entry.Witness{witness})[0]; got != want {
		w.Errorf("witness %+v: %v, want %v", witness, got, want)
	}
}

var tagBehaviours = []behaviour{
	{"the journal wraps around", func(w *world) {
		w.do("SET", w.journalKey(), fmt.Sprintf("%015d", journalCapacity-2)+strings.Repeat(journalRecord("old"), journalCapacity-2))
		first := w.bookmark()
		w.expectSince(first)
		w.invalidateTags("a", "b")
		second := w.bookmark()
		w.invalidateTags("c")
		w.expectSince(first, "a", "b", "c")
		w.expectSince(second, "c")
	}},
	{"an overrun bookmark is lost", func(w *world) {
		b := w.bookmark()
		w.do("SETRANGE", w.journalKey(), "0", fmt.Sprintf("%015d", journalCapacity))
		w.invalidateTags("a")
		w.expectSince(b, "a", "b", "c", "d")
	}},
	{"a bookmark is lost in a rollback", func(w *world) {
		w.bookmark()
		replica, err := w.do("GET", w.journalKey()).ToString()
		if err != nil {
			w.Fatal(err)
		}
		w.invalidateTags("a")
		b := w.bookmark()
		w.do("SET", w.journalKey(), replica)
		w.invalidateTags("b") // takes the position that the bookmark names
		w.expectSince(b, "a", "b", "c", "d")
	}},
	{"foreign content is no journal", func(w *world) {
		w.do("SADD", w.journalKey(), "x")
		w.invalidateTags("a")
		w.expectSince("", "a", "b", "c", "d")
		w.expectSince(w.bookmark())
	}},
	{"a tag keeps its ID until it is invalidated", func(w *world) {
		var ids []string
		for _, keep := range []time.Duration{time.Second, policy.Forever, time.Second} {
			id, err := w.a.TagIDs(ctx, []string{"{a}"}, keep)
			if err != nil {
				w.Fatal(err)
			}
			ids = append(ids, id...)
		}
		if left, _ := w.do("PTTL", w.a.client.tagKey(w.a.name, "{a}")).AsInt64(); left != -1 || len(slices.Compact(ids)) != 1 {
			w.Errorf("expires in %d ms, IDs %q", left, ids)
		}
		w.expectWitness(entry.Witness{Tag: true, Name: "{a}", ID: ids[0]}, nil)
		w.invalidateTags("{a}")
		w.expectWitness(entry.Witness{Tag: true, Name: "{a}", ID: ids[0]}, ErrWitnessChanged)
	}},
	{"an entry is a witness until it is replaced or invalidated", func(w *world) {
		absent := entry.Witness{Name: "k"}
		w.expectWitness(absent, nil)
		w.put("k", value("v"))
		id := w.entry("k").WriteID
		present := entry.Witness{Name: "k", ID: string(id[:])}
		w.expectWitness(present, nil)
		w.expectWitness(absent, ErrWitnessChanged)
		w.a.Invalidate(ctx, []string{"k"}, Remains{StaleTTL: time.Minute})
		w.expectWitness(present, ErrWitnessChanged)
		w.put("k", value("v"))
		w.expectWitness(present, ErrWitnessChanged)
	}},
	{"a retained entry keeps its lineage through leases and renewals", func(w *world) {
		first := w.retained("k", 7)
		w.expectWitness(first, nil)
		token := w.leaseOf("k")
		w.expectWitness(first, nil)
		if err := w.a.Release(ctx, "k", token); err != nil {
			w.Fatal(err)
		}
		w.expectWitness(first, nil)
		for range 2 {
			renewed := w.renew("k", 7)
			w.expectWitness(first, ErrWitnessRenewed)
			w.expectWitness(entry.Witness{Name: "k", ID: string(renewed.RenewalID[:])}, nil)
		}
		if left, _ := w.do("PTTL", w.a.prefix+"k").AsInt64(); left < time.Hour.Milliseconds()/2 {
			w.Errorf("the key stays for %d ms, want about an hour", left)
		}
	}},
	{"a new version ends the lineage", func(w *world) {
		first := w.retained("k", 7)
		w.renew("k", 8)
		w.expectWitness(first, ErrWitnessChanged)
	}},
	{"a stale copy is neither retained nor renewed", func(w *world) {
		w.put("k", value("v"))
		id := w.entry("k").WriteID
		first := entry.Witness{Namespace: w.a.name, Name: "k", ID: string(id[:])}
		w.a.Invalidate(ctx, []string{"k"}, Remains{StaleTTL: time.Minute})
		token := w.leaseOf("k")
		w.do("SETRANGE", w.a.prefix+"k", "108", "999999999999998") // as if the clock had been set back
		w.expectWitness(first, ErrWitnessChanged)
		if filled, err := w.a.Fill(ctx, "k", token, Fill{State: entry.Value, TTL: time.Minute, Renews: true}); err != nil || !filled.Stored {
			w.Fatal(filled, err)
		}
		w.expectWitness(first, ErrWitnessChanged)
	}},
	{"only the revision that was read is expired or discarded", func(w *world) {
		w.put("k", value("old"))
		outlines, err := w.a.Outlines(ctx, []string{"missing", "k"})
		if err != nil || len(outlines) != 1 {
			w.Fatal(outlines, err)
		}
		w.put("k", value("new"))
		remainder := entry.Entry{State: entry.Tombstone}
		discarded, err := w.a.DiscardAll(ctx, []Discard{outlines[0].Discard(remainder)})
		err = cmp.Or(err, w.a.ExpireAll(ctx, []string{"k"}, []Revision{RevisionOf(&outlines[0].Entry)}, time.Minute)[0])
		if reading, _ := w.a.Read(ctx, "k", Ask{}); len(discarded) != 0 || err != nil || reading.Entry.Payload != "new" {
			w.Errorf("discarded %d with error %v, and left %+v", discarded, err, reading)
		}
		outlines, _ = w.a.Outlines(ctx, []string{"k"})
		if discarded, err := w.a.DiscardAll(ctx, []Discard{outlines[0].Discard(remainder)}); len(discarded) != 1 || err != nil {
			w.Errorf("discarded %d with error %v, want 1", discarded, err)
		}
	}},
}

// retained stores a value, retains it for an hour, and expires it. It returns the value's witness.
func (w *world) retained(key string, version uint64) entry.Witness {
	w.Helper()
	f := value("v")
	f.Version = version
	w.put(key, f)
	e := w.entry(key)
	witness := entry.Witness{Namespace: w.a.name, Name: key, ID: string(e.WriteID[:])}
	if err := w.b.RetainWitnesses(ctx, []entry.Witness{witness}, time.Hour); err != nil {
		w.Fatal(err)
	}
	w.expire(key)
	return witness
}

func (w *world) expire(key string) {
	w.Helper()
	e := w.entry(key)
	if err := w.a.ExpireAll(ctx, []string{key}, []Revision{RevisionOf(&e)}, 0)[0]; err != nil {
		w.Fatal(err)
	}
}

func (w *world) leaseOf(key string) entry.Token {
	w.Helper()
	reading, err := w.a.Read(ctx, key, Ask{Lease: true, LeaseTTL: time.Minute})
	if err != nil || reading.Kind != Leased {
		w.Fatalf("read %q: %+v, %v; want the lease", key, reading, err)
	}
	return reading.Token
}

// renew loads an expired key again, and expires the result.
func (w *world) renew(key string, version uint64) Filled {
	w.Helper()
	filled, err := w.a.Fill(ctx, key, w.leaseOf(key), Fill{State: entry.Value, TTL: time.Minute, Version: version, Versions: true, Renews: true})
	if err != nil || !filled.Stored {
		w.Fatalf("fill %q: %+v, %v", key, filled, err)
	}
	if filled.RenewalID != (entry.Token{}) {
		w.expire(key)
	}
	return filled
}
