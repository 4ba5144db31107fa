package l1

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/entry"
)

// Later releases read these bytes.
func TestStoredExpiries(t *testing.T) {
	const id, otherID = "abcdefghijklmnopqrstuvwx", "ABCDEFGHIJKLMNOPQRSTUVWX"
	at := func(ms int) string { return fmt.Sprintf("%013d000", ms) }
	// The tag was expired at 10, 20, 30 and 40, and has dropped the record of 30.
	value := id + "\x01" + at(40) + at(30) + at(20) + at(10) + at(10) + at(0)
	for name, test := range map[string]struct {
		value, recorded string
		want            error
	}{
		"never expired":               {id, id, nil},
		"another ID":                  {value, otherID, ErrWitnessChanged},
		"a missing tag":               {"", id, ErrWitnessChanged},
		"loaded before all expiries":  {value, id, &TagExpiredError{At: 10}},
		"loaded between two":          {value, id + "\x01" + at(10), &TagExpiredError{At: 20}},
		"loaded before a dropped one": {value, id + "\x01" + at(20), &TagExpiredError{At: 20}},
		"loaded after a dropped one":  {value, id + "\x01" + at(30), &TagExpiredError{At: 40}},
		"loaded after the last":       {value, id + "\x01" + at(40), nil},
		"a lost expiry":               {value, id + "\x01" + at(50), ErrWitnessChanged},
		"a lost first expiry":         {id, id + "\x01" + at(10), ErrWitnessChanged},
		"a later version":             {strings.Replace(value, "\x01", "\x02", 1), id, ErrWitnessChanged},
		"a truncated value":           {value[:len(value)-1], id, ErrWitnessChanged},
	} {
		if got := compareTag(test.value, test.recorded); fmt.Sprintf("%#v", got) != fmt.Sprintf("%#v", test.want) {
			t.Errorf("%s: got %#v, want %#v", name, got, test.want)
		}
	}
}

func FuzzCompareTag(f *testing.F) {
	id := strings.Repeat("i", tagIDSize)
	f.Add(id+"\x01"+"0000000000002000"+neverExpired, id)
	f.Fuzz(func(t *testing.T, value, recorded string) {
		err := compareTag(value, recorded)
		if err == nil && !strings.HasPrefix(value, recorded) {
			t.Errorf("%q holds for %q", recorded, value)
		}
		if errors.Is(err, ErrWitnessRenewed) && value[:tagIDSize] != recorded[:tagIDSize] {
			t.Errorf("%q is only expired for %q, which has another ID", recorded, value)
		}
	})
}

func (w *world) tagWitness(tag string, keep time.Duration) entry.Witness {
	w.Helper()
	ids, err := w.a.TagIDs(ctx, []string{tag}, keep)
	if err != nil {
		w.Fatal(err)
	}
	return entry.Witness{Tag: true, Namespace: w.a.name, Name: tag, ID: ids[0]}
}

func (w *world) expireTag(tag string) {
	w.Helper()
	if err := w.b.ExpireTags(ctx, []string{tag})[0]; err != nil {
		w.Fatal(err)
	}
}

func (w *world) expiryOf(witness entry.Witness) int64 {
	w.Helper()
	err := w.b.CheckWitnesses(ctx, []entry.Witness{witness})[0]
	expired, ok := errors.AsType[*TagExpiredError](err)
	if !ok {
		w.Fatalf("the check returned %v, want an expiry", err)
	}
	return expired.At
}

func TestExpiriesOnEveryServer(t *testing.T) {
	everywhere(t, []behaviour{
		{"a tag keeps its first expiry, its lifetime and a bounded size", func(w *world) {
			key, first := w.a.client.tagKey(w.a.name, "a"), w.tagWitness("a", time.Hour)
			bookmark := w.bookmark()
			w.expireTag("a")
			w.expectSince(bookmark, "a")
			at := w.expiryOf(first)
			for range 3 * maxExpiryRecords {
				latest := w.tagWitness("a", time.Hour)
				w.expectWitness(latest, nil)
				w.expireTag("a")
				w.expiryOf(latest)
			}
			w.tagWitness("a", 2*time.Hour)
			if later := w.expiryOf(first); later != at {
				w.Errorf("the first expiry has moved from %d to %d", at, later)
			}
			w.expireTag("a")
			size, _ := w.do("STRLEN", key).AsInt64()
			if left, _ := w.do("PTTL", key).AsInt64(); size != int64(maxTagValueSize) || left < time.Hour.Milliseconds() {
				w.Errorf("the tag has %d bytes, and expires in %d ms", size, left)
			}
		}},
		{"an expiry creates no tag, and removes foreign content", func(w *world) {
			key := w.a.client.tagKey(w.a.name, "a")
			for _, command := range [][]string{{"DEL", key}, {"SADD", key, "x"}, {"SET", key, strings.Repeat("x", firstRecordAt+expiryRecordSize)}} {
				w.do(command...)
				w.expireTag("a")
				if exists, _ := w.do("EXISTS", key).AsInt64(); exists != 0 {
					w.Errorf("the tag exists after %s", command[0])
				}
			}
		}},
	})
}
