package join

import (
	"context"
	"errors"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/loader"
)

func value(text string, source cache.Source, ttl, local time.Duration) cache.Lookup {
	return cache.Lookup{Kind: cache.Value, Source: source, Value: text, TTL: ttl, LocalTTL: local}
}

var away = &cache.ReadError{Err: errors.New("redis is away")}

// Each way in which two sides can be found. Get and GetAll answer alike; Peek differs
// where a side is not held.
var found = map[string]struct {
	left, right cache.Lookup
	fails       error // of the right side
	want        cache.Lookup
	err         error
}{
	"both": {
		left:  value(` {"org" : "o", "n":1.0}`, cache.FromL2, time.Minute, 10*time.Second),
		right: value("[1, 2]\n", cache.FromL1, time.Hour, 5*time.Second),
		want:  value("{\"left\": {\"org\" : \"o\", \"n\":1.0},\"right\":[1, 2]\n}", cache.FromL1, time.Minute, 5*time.Second),
	},
	"the right one ends first, and is not kept here": {
		left: value(`{"org":"o"}`, cache.FromLoader, cache.Forever, time.Minute), right: value("1", cache.FromL2, time.Second, 0),
		want: value(`{"left":{"org":"o"},"right":1}`, cache.FromLoader, time.Second, 0),
	},
	"for ever": {
		left: value(`{"org":"o"}`, cache.FromL1, cache.Forever, 0), right: value("1", cache.FromL1, cache.Forever, 0),
		want: value(`{"left":{"org":"o"},"right":1}`, cache.FromL1, cache.Forever, 0),
	},
	"left absent": {
		left: cache.Lookup{Kind: cache.Absent, Source: cache.FromL2, TTL: time.Second, LocalTTL: 1, Version: 7},
		want: cache.Lookup{Kind: cache.Absent, Source: cache.FromL2, TTL: time.Second, LocalTTL: 1},
	},
	"left not populated": {left: cache.Lookup{Kind: cache.Unpopulated}, want: cache.Lookup{Kind: cache.Unpopulated}},
	"no right side": {
		left: cache.Lookup{Kind: cache.Value, Source: cache.FromL2, Value: `{"org":null}`, TTL: 9, LocalTTL: 8, Version: 7, Digest: "d"},
		want: value(`{"left":{"org":null},"right":null}`, cache.FromL2, 9, 8),
	},
	"right absent": {
		left: value(`{"org":"o"}`, cache.FromL2, time.Hour, time.Hour), right: cache.Lookup{Kind: cache.Absent, Source: cache.FromL1, TTL: absentTTL},
		want: value(`{"left":{"org":"o"},"right":null}`, cache.FromL1, absentTTL, 0),
	},
	"right unknown, which its policy calls absent": {
		left: value(`{"org":"o"}`, cache.FromL2, time.Hour, time.Hour), right: cache.Lookup{Kind: cache.Absent},
		want: value(`{"left":{"org":"o"},"right":null}`, cache.FromL2, 0, 0),
	},
	"right unknown": {left: value(`{"org":"o"}`, cache.FromL2, 1, 1), fails: away, err: away},
	"left stale": {
		left:  cache.Lookup{Kind: cache.Value, Source: cache.FromStale, Value: `{"org":"o"}`, StaleFor: time.Second},
		right: value("1", cache.FromLoader, time.Hour, time.Hour),
		want:  cache.Lookup{Kind: cache.Value, Source: cache.FromStale, Value: `{"left":{"org":"o"},"right":1}`, StaleFor: time.Second},
	},
	"copies, the left one older": {
		left:  cache.Lookup{Kind: cache.Value, Source: cache.FromL2, Value: `{"org":"o"}`, Age: 2},
		right: cache.Lookup{Kind: cache.Value, Source: cache.FromL2, Value: "1", Age: 1},
		want:  cache.Lookup{Kind: cache.Value, Source: cache.FromL2, Value: `{"left":{"org":"o"},"right":1}`, Age: 2},
	},
	"right degraded, the loads of others": {
		left:  cache.Lookup{Kind: cache.Value, Source: cache.FromLoader, Value: `{"org":"o"}`, TTL: 5, LocalTTL: 5, StoredL1: true, Joined: true},
		right: cache.Lookup{Kind: cache.Value, Source: cache.FromL1, Value: "1", LocalTTL: 5, Degraded: cache.LeaseWait, Waited: true},
		want: cache.Lookup{Kind: cache.Value, Source: cache.FromLoader, Value: `{"left":{"org":"o"},"right":1}`, LocalTTL: 5,
			Degraded: cache.LeaseWait, StoredL1: true, Joined: true, Waited: true},
	},
	"the loader's error": {left: value(`{"org":"o"}`, cache.FromL2, 1, 1), fails: context.DeadlineExceeded, err: context.DeadlineExceeded},
	"no key": {
		left: value(`{"org":{}}`, cache.FromL2, 1, 1),
		err:  &Error{`the left value has an object at "/org"; the join key must be a string or an integer`},
	},
	"a key that the right side refuses": {
		left: value(`{"org":"o"}`, cache.FromL2, 1, 1), fails: &cache.InvalidError{What: "key", Text: "too long"},
		err: &Error{"the right namespace rejected the derived key: invalid key: too long"},
	},
	"a key that its loader refuses": {
		left: value(`{"org":"o"}`, cache.FromL2, 1, 1), fails: &loader.Error{Kind: loader.BadKey, Message: "o is none"},
		err: &Error{"the right namespace's loader rejected the derived key"},
	},
}

func TestFound(t *testing.T) {
	for name, tt := range found {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { // no time passes
				j := New(Options{
					Left:  &side{found: map[string]cache.Lookup{"k": tt.left}},
					Right: &side{found: map[string]cache.Lookup{"o": tt.right}, fails: map[string]error{"o": tt.fails}},
					On:    on("/org"),
				})
				check := func(verb string, got cache.Lookup, err error) {
					t.Helper()
					if got != tt.want || !reflect.DeepEqual(err, tt.err) {
						t.Errorf("%s: %+v, %v\nwant %+v, %v", verb, got, err, tt.want, tt.err)
					}
				}
				got, err := j.Get(t.Context(), "k")
				check("get", got, err)
				got, err = j.Peek(t.Context(), "k")
				check("peek", got, err)
				item := j.GetAll(t.Context(), []string{"k"})[0]
				check("getall", item.Lookup, item.Err)
			})
		})
	}
}

// Whether there is a right side that nobody has put is not known, but to a reader who
// asks for no more than what is held.
func TestRightNotPopulated(t *testing.T) {
	j := New(Options{
		Left:  &side{found: map[string]cache.Lookup{"k": value(`"o"`, cache.FromL2, 1, 1)}},
		Right: &side{found: map[string]cache.Lookup{"o": {Kind: cache.Unpopulated}}},
		On:    on(""),
	})
	var unknown *cache.ReadError
	if found, err := j.Get(t.Context(), "k"); !errors.As(err, &unknown) || found.Kind != cache.Unknown {
		t.Errorf("get: %+v, %v", found, err)
	}
	if item := j.GetAll(t.Context(), []string{"k"})[0]; !errors.As(item.Err, &unknown) || item.Lookup.Kind != cache.Unknown {
		t.Errorf("getall: %+v", item)
	}
	if found, err := j.Peek(t.Context(), "k"); err != nil || found != (cache.Lookup{Kind: cache.Unpopulated}) {
		t.Errorf("peek: %+v, %v", found, err)
	}
}

// The left answer grows older while the right one is waited for.
func TestLifeWhileTheRightSideLoads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := New(Options{
			Left:  &side{found: map[string]cache.Lookup{"k": value(`"o"`, cache.FromL1, time.Minute, 10*time.Second)}},
			Right: &side{found: map[string]cache.Lookup{"o": value("1", cache.FromLoader, time.Hour, time.Hour)}, takes: 20 * time.Second},
			On:    on(""),
		})
		want := value(`{"left":"o","right":1}`, cache.FromLoader, 40*time.Second, 0)
		if got, err := j.Get(t.Context(), "k"); got != want || err != nil {
			t.Errorf("get: %+v, %v, want %+v", got, err, want)
		}
		if got := j.GetAll(t.Context(), []string{"k"})[0]; got != (cache.Item{Lookup: want}) {
			t.Errorf("getall: %+v, want %+v", got, want)
		}
	})
}

// A batch asks each side once, the right one for each key once; a key fails alone.
func TestGetAll(t *testing.T) {
	left := &side{
		found: map[string]cache.Lookup{
			"a": value(`"o1"`, cache.FromL2, 1, 1), "b": value(`"o2"`, cache.FromL2, 1, 1), "c": value(`"o1"`, cache.FromL2, 1, 1),
			"d": value(`null`, cache.FromL2, 1, 1), "e": value(`true`, cache.FromL2, 1, 1), "f": value(`"bad"`, cache.FromL2, 1, 1),
		},
		fails: map[string]error{"g": away},
	}
	right := &side{
		found: map[string]cache.Lookup{"o1": value("1", cache.FromL2, 1, 1), "o2": value("2", cache.FromL2, 1, 1)},
		fails: map[string]error{"bad": context.Canceled},
	}
	j := New(Options{Left: left, Right: right, On: on("")})
	want := []struct {
		key, value string
		err        error
	}{
		{"a", `{"left":"o1","right":1}`, nil}, {"b", `{"left":"o2","right":2}`, nil}, {"c", `{"left":"o1","right":1}`, nil},
		{"d", `{"left":null,"right":null}`, nil}, {"e", "", &Error{`the left value has a boolean at ""; the join key must be a string or an integer`}},
		{"f", "", context.Canceled}, {"g", "", away}, {"h", "", nil}, {"a", `{"left":"o1","right":1}`, nil},
	}
	var keys []string
	for _, w := range want {
		keys = append(keys, w.key)
	}
	for i, got := range j.GetAll(t.Context(), keys) {
		if got.Lookup.Value != want[i].value || !reflect.DeepEqual(got.Err, want[i].err) {
			t.Errorf("%s: %+v, want %+v", keys[i], got, want[i])
		}
	}
	j.GetAll(t.Context(), []string{"d", "h"}) // need no right side
	if want := []string{"getall a b c d e f g h a", "getall d h"}; !reflect.DeepEqual(left.asked, want) {
		t.Errorf("left was asked %q, want %q", left.asked, want)
	}
	if want := []string{"getall bad o1 o2"}; !reflect.DeepEqual(right.asked, want) {
		t.Errorf("right was asked %q, want %q", right.asked, want)
	}
}

// TestTheOnlyCopyIsNotInvalidated: what a store holds nobody can load again.
func TestTheOnlyCopyIsNotInvalidated(t *testing.T) {
	j := New(Options{Left: struct{ Reader }{&side{}}, Right: &side{}, On: on("")})
	out := j.InvalidateAll(t.Context(), []string{"a", "b"})
	if len(out) != 2 || !errors.Is(out[0].Err, ErrOnlyCopy) || !errors.Is(out[1].Err, ErrOnlyCopy) {
		t.Errorf("got %+v", out)
	}
}

func TestInvalidateAllTouchesLeftOnly(t *testing.T) {
	left, right := &side{}, &side{}
	j := New(Options{Left: left, Right: right, On: on("")})
	if out := j.InvalidateAll(t.Context(), []string{"a", "b"}); len(out) != 2 {
		t.Errorf("%d answers", len(out))
	}
	if len(left.asked) != 1 || left.asked[0] != "invalidate a b" || len(right.asked) != 0 {
		t.Errorf("left was asked %q, right %q", left.asked, right.asked)
	}
}

func TestGetAllLimitsItsCopiesOfOneRightValue(t *testing.T) {
	left := &side{found: map[string]cache.Lookup{"a": value(`"o"`, cache.FromL2, 1, 1)}}
	right := &side{found: map[string]cache.Lookup{"o": value(strings.Repeat("1", 97), cache.FromL2, 1, 1)}}
	j := New(Options{Left: left, Right: right, On: on(""), MaxBatchBytes: 200})
	for i, item := range j.GetAll(t.Context(), []string{"a", "a", "a", "a"}) {
		if invalid, refused := errors.AsType[*cache.InvalidError](item.Err); refused != (i >= 2) || refused && invalid.What != "batch" {
			t.Errorf("item %d: %v", i, item.Err)
		}
	}
}
