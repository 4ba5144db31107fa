package l1

import (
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
}
