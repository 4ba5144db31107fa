package l1

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/policy"
)

func TestConditionsOnEveryServer(t *testing.T) { everywhere(t, conditions) }

// swapped fails the test on an error.
func (w *world) swapped(s Swapped, err error) Swapped {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
	return s
}

func (w *world) seal(key, payload string) Swapped {
	w.Helper()
	return w.swapped(w.a.PutSealed(ctx, key, value(payload)))
}

var conditions = []behaviour{
	{"a value is replaced by who saw it", func(w *world) {
		first := w.seal("k", "v1")
		if e := w.entry("k"); e.Digest != first.Digest || e.WriteID != first.WriteID || e.Payload != "v1" {
			w.Errorf("holds %+v, answered %+v", e, first)
		}
		seen := Match{Digests: []string{strings.Repeat("x", 32), first.Digest}}
		second := w.swapped(w.b.PutIfMatch(ctx, "k", value("v2"), seen, entry.Token{}))
		if !second.Done || w.entry("k").Payload != "v2" {
			w.Errorf("answered %+v", second)
		}
		before := w.bytes("k")
		late := w.swapped(w.a.PutIfMatch(ctx, "k", value("v3"), seen, entry.Token{}))
		if late.Done || late.Digest != second.Digest || w.bytes("k") != before {
			w.Errorf("a late one: %+v", late)
		}
	}},
	{"equal bytes written again are another value", func(w *world) {
		first := w.seal("k", "a")
		w.seal("k", "b")
		w.seal("k", "a")
		if s := w.swapped(w.a.PutIfMatch(ctx, "k", value("c"), Match{Digests: []string{first.Digest}}, entry.Token{})); s.Done {
			w.Error("matched the first")
		}
	}},
	{"exists and absent", func(w *world) {
		w.drop("tombstone", 1, false, 0)
		w.do("RPUSH", prefix+"list", "x")
		w.do("SET", prefix+"empty", "")
		w.lease(w.a, "lease")
		ended, err := entry.Encode(entry.Entry{State: entry.Value, Until: 2000, WriteID: w.a.tokens.Next()})
		if err != nil {
			w.Fatal(err)
		}
		w.do("SET", prefix+"ended", ended)
		w.do("SET", prefix+"deleted", ended)
		if existed, err := w.a.Delete(ctx, "deleted"); existed || err != nil {
			w.Errorf("what had ended existed: %v, %v", existed, err)
		}
		for key, exists := range map[string]bool{
			"none": false, "tombstone": false, "lease": false, "ended": false, "list": true, "empty": true,
		} {
			if s := w.swapped(w.a.PutIfMatch(ctx, key, value("v"), Match{Exists: !exists, Absent: exists}, entry.Token{})); s.Done || s.Digest != "" {
				w.Errorf("%s: %+v", key, s)
			}
			if s := w.swapped(w.a.PutIfMatch(ctx, key, value("v"), Match{Exists: exists, Absent: !exists}, entry.Token{})); !s.Done {
				w.Errorf("%s: %+v", key, s)
			}
			if s := w.swapped(w.a.PutIfMatch(ctx, key, value("v"), Match{Absent: true}, entry.Token{})); s.Done {
				w.Errorf("%s: created twice", key)
			}
		}
	}},
	{"no match is none", func(w *world) {
		w.seal("k", "v")
		w.put("without a digest", value("v"))
		for _, m := range []Match{{}, {Digests: []string{""}}, {Digests: []string{"short"}}, {Digests: []string{always}}} {
			for _, key := range []string{"k", "none", "without a digest"} {
				if s := w.swapped(w.a.PutIfMatch(ctx, key, value("w"), m, entry.Token{})); s.Done {
					w.Errorf("%q: %+v", key, m)
				}
			}
		}
	}},
	{"a write that is repeated is known by its id", func(w *world) {
		first := w.seal("k", "v1")
		seen := Match{Digests: []string{first.Digest}}
		second := w.swapped(w.a.PutIfMatch(ctx, "k", value("v2"), seen, entry.Token{}))
		before := w.bytes("k")
		if again := w.swapped(w.a.PutIfMatch(ctx, "k", value("v2"), seen, second.WriteID)); again != second || w.bytes("k") != before {
			w.Errorf("repeated: %+v, was %+v", again, second)
		}
		next := w.hear()
		gone := w.swapped(w.a.DeleteIfMatch(ctx, "k", Match{Exists: true}, entry.Token{}))
		if again := w.swapped(w.a.DeleteIfMatch(ctx, "k", Match{Exists: true}, gone.WriteID)); !gone.Done || !again.Done {
			w.Errorf("deleted %+v, repeated %+v", gone, again)
		}
		next()
		next() // the repetition tells once more
		if s := w.swapped(w.a.DeleteIfMatch(ctx, "k", Match{Exists: true}, entry.Token{})); s.Done {
			w.Error("another delete of nothing was done")
		}
		w.life("k", ReplayTTL)
		if r := w.read(w.b, "k", Ask{}); r.Kind != Miss {
			w.Errorf("reads %+v", r)
		}
	}},
	{"a write whose value has ended is done again", func(w *world) {
		first := w.seal("k", "v")
		held := w.bytes("k")
		w.do("SET", prefix+"k", held[:43]+fmt.Sprintf("%015d", 1)+held[58:]) // Redis may keep it a little longer
		again := w.swapped(w.a.PutIfMatch(ctx, "k", value("v"), Match{Absent: true}, first.WriteID))
		if r := w.read(w.b, "k", Ask{}); again != first || r.Kind != Hit {
			w.Errorf("answered %+v, reads %+v", again, r)
		}
	}},
	{"a write destroys a token", func(w *world) {
		token := w.lease(w.a, "k")
		w.seal("k", "v")
		if w.fill(w.a, "k", token, value("old")) {
			w.Error("a lease outlived the put")
		}
		w.fill(w.a, "copy", w.lease(w.a, "copy"), value("v")) // a store's value gets no refresh token
		refresh := w.read(w.a, "copy", Ask{LeaseTTL: time.Minute, RefreshWindow: 2 * time.Hour})
		w.swapped(w.a.PutIfMatch(ctx, "copy", value("new"), Match{Exists: true}, entry.Token{}))
		if !refresh.Granted() || w.fill(w.a, "copy", refresh.Token, value("old")) {
			w.Error("a refresh outlived the put")
		}
	}},
	{"a value that changed under us is no value", func(w *world) {
		w.seal("k", "value")
		w.do("SETRANGE", prefix+"k", fmt.Sprint(len(w.bytes("k"))-1), "X")
		if r := w.read(w.a, "k", Ask{}); r.Kind != Unreadable {
			w.Errorf("reads %+v", r)
		}
	}},
	{"a hundred increments end at a hundred", func(w *world) {
		w.seal("k", "")
		var writers sync.WaitGroup
		for range 10 {
			writers.Go(func() {
				for range 10 {
					w.increment("k")
				}
			})
		}
		writers.Wait()
		if e := w.entry("k"); len(e.Payload) != 100 {
			w.Errorf("%d", len(e.Payload))
		}
	}},
}

// increment makes the value a byte longer.
func (w *world) increment(key string) {
	for {
		r, err := w.a.Read(ctx, key, Ask{})
		if err != nil {
			w.Error(err)
			return
		}
		s, err := w.a.PutIfMatch(ctx, key, value(r.Entry.Payload+"x"), Match{Digests: []string{r.Entry.Digest}}, entry.Token{})
		if err != nil || s.Done {
			if err != nil {
				w.Error(err)
			}
			return
		}
	}
}

func TestSetsOnEveryServer(t *testing.T) { everywhere(t, setBehaviours) }

// set reads a whole set through Redis.
func (w *world) set(key string) int {
	w.Helper()
	n, err := w.do("SCARD", prefix+key).AsInt64()
	if err != nil {
		w.Fatal(err)
	}
	return int(n)
}

func texts(from, to int) []string {
	var list []string
	for i := from; i < to; i++ {
		list = append(list, fmt.Sprint("member ", i))
	}
	return list
}

var setBehaviours = []behaviour{
	{"changes of many members are one step each, and set the life anew", func(w *world) {
		sets := Sets{Namespace: w.a}
		changed, full, err := sets.Add(ctx, "k", texts(0, 2500), time.Hour, 3000)
		if changed != 2500 || full || err != nil {
			w.Fatal(changed, full, err)
		}
		w.life("k", time.Hour)
		for _, life := range []time.Duration{policy.Forever, time.Hour} {
			if changed, full, err := sets.Add(ctx, "k", texts(0, 1), life, 3000); changed != 0 || full || err != nil {
				w.Error(changed, full, err)
			}
			w.life("k", life)
		}
		if changed, err := sets.Remove(ctx, "k", texts(1000, 2600), time.Minute); changed != 1500 || err != nil || w.set("k") != 1000 {
			w.Error(changed, err, w.set("k"))
		}
		w.life("k", time.Minute)
		if err := sets.Replace(ctx, "k", append(texts(0, 1500), texts(0, 10)...), time.Hour); err != nil || w.set("k") != 1500 {
			w.Error(err, w.set("k"))
		}
		w.life("k", time.Hour)
		if changed, err := sets.Remove(ctx, "k", texts(0, 1500), time.Hour); changed != 1500 || err != nil {
			w.Error(changed, err)
		}
		w.life("k", gone)
	}},
	{"a set never has too many members", func(w *world) {
		sets, next := Sets{Namespace: w.a}, w.hear()
		for _, step := range []struct {
			list    []string
			changed int
			full    bool
		}{{texts(0, 10), 10, false}, {texts(5, 11), 0, true}, {texts(0, 10), 0, false}, {append(texts(0, 5), texts(0, 5)...), 0, false}, {texts(10, 11), 0, true}} {
			if changed, full, err := sets.Add(ctx, "k", step.list, time.Hour, 10); changed != step.changed || full != step.full || err != nil {
				w.Errorf("%d members: %d, %v, %v", len(step.list), changed, full, err)
			}
			next()
		}
		if w.set("k") != 10 {
			w.Error(w.set("k"))
		}
		w.seal("no set", "v")
		if _, full, err := sets.Add(ctx, "no set", texts(0, 11), time.Hour, 10); !full || err != nil || w.entry("no set").Payload != "v" {
			w.Errorf("full %v, %v, holds %+v", full, err, w.entry("no set"))
		}
	}},
	{"what is no set gives way, with any token", func(w *world) {
		sets := Sets{Namespace: w.a}
		token := w.lease(w.a, "add")
		w.seal("replace", "v")
		w.seal("remove", "v")
		if r, err := sets.Read(ctx, "replace", Ask{}); r.Kind != ForeignType || err != nil {
			w.Errorf("reads %+v, %v", r, err)
		}
		_, _, err1 := sets.Add(ctx, "add", []string{"m"}, time.Hour, 10)
		_, err2 := sets.Remove(ctx, "remove", []string{"m"}, time.Hour)
		if err := errors.Join(err1, err2, sets.Replace(ctx, "replace", []string{"m"}, time.Hour)); err != nil {
			w.Fatal(err)
		}
		if w.set("add") != 1 || w.set("replace") != 1 || w.set("remove") != 0 || w.fill(w.a, "add", token, value("v")) {
			w.Error("not replaced")
		}
	}},
	{"a set is copied up to a size in bytes", func(w *world) {
		sets, list := Sets{Namespace: w.a}, texts(0, wholeSetBytes/4096)
		for i := range list {
			list[i] += strings.Repeat("x", 4096-len(list[i]))
		}
		if err := sets.Replace(ctx, "k", list, time.Hour); err != nil {
			w.Fatal(err)
		}
		if r, err := sets.Read(ctx, "k", Ask{}); r.Entry.Payload != string(entry.PackMembers(list)) || err != nil {
			w.Errorf("reads %d bytes, %v", len(r.Entry.Payload), err)
		}
		if _, _, err := sets.Add(ctx, "k", []string{"x"}, time.Hour, 1e6); err != nil {
			w.Fatal(err)
		}
		if r, err := sets.Read(ctx, "k", Ask{}); r.Kind != Hit || r.Entry.Payload != "" || err != nil {
			w.Errorf("reads %v with %d bytes, %v", r.Kind, len(r.Entry.Payload), err)
		}
		for member, has := range map[string]bool{"x": true, "y": false} {
			q := Question{Member: member}
			if _, err := sets.Read(ctx, "k", Ask{Question: &q}); q != (Question{member, len(list) + 1, has, true}) || err != nil {
				w.Errorf("answers %+v, %v", q, err)
			}
		}
	}},
	{"a key that is no set has no answer about members", func(w *world) {
		if err := w.a.PutAll(ctx, []KeyFill{{Key: "k", Fill: Fill{State: entry.Value, TTL: time.Hour}}})[0]; err != nil {
			w.Fatal(err)
		}
		if found, err := (Sets{Namespace: w.a}).ContainsEach(ctx, "k", []string{"a", "b"}); !classify(err).WrongType {
			w.Errorf("answers %v, %v", found, err)
		}
	}},
	{"a big set is not copied", func(w *world) {
		sets := Sets{Namespace: w.a}
		if _, _, err := sets.Add(ctx, "k", texts(0, WholeSet+1), time.Hour, 1e6); err != nil {
			w.Fatal(err)
		}
		if r, err := sets.Read(ctx, "k", Ask{}); r.Kind != Hit || r.Entry.Payload != "" || r.Left <= 0 || err != nil {
			w.Errorf("reads %+v, %v", r, err)
		}
		for member, there := range map[string]bool{"member 7": true, "member x": false} {
			if found, err := sets.ContainsEach(ctx, "k", []string{member}); err != nil || found[0] != there {
				w.Error(member, found, err)
			}
		}
		if size, err := sets.Size(ctx, "k"); size != WholeSet+1 || err != nil {
			w.Error(size, err)
		}
		all := map[string]bool{}
		for cursor, first := uint64(0), true; first || cursor != 0; first = false {
			list, next, err := sets.Scan(ctx, "k", cursor, 1000)
			if err != nil {
				w.Fatal(err)
			}
			for _, member := range list {
				all[member] = true
			}
			cursor = next
		}
		if len(all) != WholeSet+1 {
			w.Errorf("%d members", len(all))
		}
	}},
}
