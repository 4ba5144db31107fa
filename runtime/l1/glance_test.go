package l1

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/cocache/cocache/tests/wire"
)

var glancing = Options{Glances: GlanceAlways}

// lucky is a namespace whose next read begins with a glance.
func lucky(n *Namespace) *Namespace {
	n.luck.credit.Store(mostCredit)
	return n
}

// reads is how many glances and scripts were sent since it was last asked.
func reads(tap *wire.Wire) (glances, scripts int) {
	defer tap.Forget()
	for _, c := range tap.Sent() {
		if _, ours := c.Script(); ours {
			scripts++
		} else if c.Is("GETRANGE") {
			glances++
		}
	}
	return glances, scripts
}

// ofEveryKind stores whatever may be under a key, and answers the keys.
func (w *world) ofEveryKind() []string {
	forever, packed := value("v"), value(strings.Repeat("x", 1000))
	forever.TTL, packed.CompressFrom = policy.Forever, 1
	fills := map[string]Fill{"value": value("v"), "forever": forever, "compressed": packed, "stale": value("v"),
		"negative": {State: entry.Negative, TTL: time.Hour}, "long": value(strings.Repeat("x", bulkFrom))}
	keys := []string{"none", "lease", "set"}
	for key, f := range fills {
		w.put(key, f)
		keys = append(keys, key)
	}
	ended, err := entry.Encode(entry.Entry{State: entry.Value, Until: 1, Body: entry.Body{Payload: "v"}})
	if err := errors.Join(err, w.a.Invalidate(ctx, []string{"stale"}, Remains{StaleTTL: time.Hour})[0]); err != nil {
		w.Fatal(err)
	}
	w.put("full", value(strings.Repeat("x", bulkFrom-entry.HeaderSize)))
	for key, content := range map[string]string{"ended": ended, "empty": "", "text": "text", "newer": "\xff\xcc9V",
		"appended to": w.bytes("full") + "more"} {
		w.do("SET", prefix+key, content)
		keys = append(keys, key)
	}
	w.lease(w.b, "lease")
	w.do("SADD", prefix+"set", "member")
	return append(keys, "full")
}

func TestGlancesOnEveryServer(t *testing.T) {
	everywhere(t, []behaviour{
		{"a read answers the same with a glance as without", func(w *world) {
			keys, ask := w.ofEveryKind(), Ask{MaxValueBytes: 1 << 20}
			for i, key := range keys {
				want, err := w.a.readByScript(ctx, key, ask)
				for _, got := range []Outcome{{Reading: w.read(lucky(w.a), key, ask)}, lucky(w.a).ReadAll(ctx, keys, ask)[i]} {
					if passed := want.Left - got.Reading.Left; !w.exact && passed >= 0 && passed < 30*time.Second {
						got.Reading.Left = want.Left
					}
					if err != nil || !reflect.DeepEqual(got, Outcome{Reading: want}) {
						w.Errorf("%s: kind %d for %v, %v; by the script %d for %v, %v", key, got.Reading.Kind, got.Reading.Left, got.Err, want.Kind, want.Left, err)
					}
				}
			}
		}},
		{"tokens are taken all the same", func(w *world) {
			w.fill(w.a, "k", w.lease(lucky(w.a), "k"), value("v"))
			if r := w.read(lucky(w.a), "k", Ask{LeaseTTL: time.Minute, RefreshWindow: policy.Forever}); !r.Granted() {
				w.Errorf("no refresh token: %+v", r)
			}
		}},
		{"a batch keeps to its bytes", func(w *world) {
			w.put("k", value("123"))
			got := lucky(w.a).ReadAll(ctx, []string{"k", "k"}, Ask{MaxBatchBytes: 5})
			if got[0].Err != nil || !errors.Is(got[1].Err, ErrTooMuch) {
				w.Errorf("%+v", got)
			}
		}},
	})
}

func TestGlancesAreMadeWhereTheyPay(t *testing.T) {
	bubble(t, Options{}, func(w *world, tap *wire.Wire) {
		w.put("k", value("v"))
		for _, c := range []struct{ hitsOfTen, glances, scripts int }{{10, 10, 0}, {9, 10, 1}, {5, 0, 10}, {9, 10, 1}, {0, 0, 10}} {
			for range 10 { // the last time counts
				tap.Forget()
				for i := range 10 {
					w.read(w.a, map[bool]string{true: "k", false: "none"}[i < c.hitsOfTen], Ask{})
				}
			}
			if glances, scripts := reads(tap); glances != c.glances || scripts != c.scripts {
				t.Errorf("%d glances and %d scripts, want %+v", glances, scripts, c)
			}
		}
	})
}

func TestAGlanceWithoutAnAnswerEndsTheRead(t *testing.T) {
	bubble(t, glancing, func(w *world, tap *wire.Wire) {
		tap.Mute(wire.All, true)
		began := time.Now()
		if _, err := w.a.Read(ctx, "k", forLease); err == nil || time.Since(began) != time.Second {
			t.Errorf("%v after %v, want an error after one timeout", err, time.Since(began))
		}
	})
}

// Of readers who glance together each gets its own, whoever leaves.
func TestGlancesTogether(t *testing.T) {
	bubble(t, glancing, func(w *world, tap *wire.Wire) {
		const n = 3 * keysPerGathering
		for i := range n {
			w.put(fmt.Sprint(i), value(fmt.Sprint(i)))
		}
		tap.Slow(wire.All, 2*time.Millisecond)
		var readers sync.WaitGroup
		for i := range n {
			patience := []time.Duration{time.Hour, time.Millisecond}[i%2]
			readers.Go(func() {
				began := time.Now()
				own, leave := context.WithTimeout(ctx, patience)
				defer leave()
				r, err := w.a.Read(own, fmt.Sprint(i), Ask{})
				if time.Since(began) > patience || i%2 == 0 && r.Entry.Payload != fmt.Sprint(i) {
					t.Errorf("reader %d got %q, %v after %v", i, r.Entry.Payload, err, time.Since(began))
				}
			})
			if i == 0 {
				synctest.Wait() // the others are not alone
			}
		}
		readers.Wait()
	})
}

func TestNobodyJoinsAGlanceThatWasSent(t *testing.T) {
	bubble(t, glancing, func(w *world, tap *wire.Wire) {
		w.put("k", value("v"))
		tap.Hold(wire.All)
		tap.Forget()
		var readers sync.WaitGroup
		for range 4 {
			readers.Go(func() { w.a.Read(ctx, "k", Ask{}) })
			synctest.Wait()
		}
		tap.Release()
		readers.Wait()
		if glances, _ := reads(tap); glances != 4 {
			t.Errorf("%d glances for 4 readers, one after the other", glances)
		}
	})
}
