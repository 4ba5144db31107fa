package figures_test

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/host/telemetry/figures"
	"github.com/cocache/cocache/runtime/cache"
)

// filled has n in every number there is.
func filled(n uint64) figures.Figures {
	var f figures.Figures
	fill(reflect.ValueOf(&f).Elem(), n)
	return f
}

func fill(v reflect.Value, n uint64) {
	switch v.Kind() {
	case reflect.Struct:
		for _, field := range v.Fields() {
			fill(field, n)
		}
	case reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		item := reflect.New(v.Type().Elem()).Elem()
		fill(item, n)
		v.SetMapIndex(reflect.ValueOf("word"), item)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0), n)
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), n)
	case reflect.Int, reflect.Int64:
		v.SetInt(int64(n))
	case reflect.Uint64:
		v.SetUint(n)
	case reflect.Bool:
		v.SetBool(n > 0)
	default:
		panic("figures hold a " + v.Kind().String())
	}
}

// Whatever is counted is added up: a field that is forgotten would stand still.
func TestSums(t *testing.T) {
	if sum := filled(3).Plus(filled(4)); !reflect.DeepEqual(sum, filled(7)) {
		t.Errorf("3 + 4 is %+v", sum)
	}
	if sum := filled(3).Plus(figures.Figures{}); !reflect.DeepEqual(sum, filled(3)) {
		t.Errorf("3 + 0 is %+v", sum)
	}
	if sum := (figures.Figures{}).Plus(filled(3)); !reflect.DeepEqual(sum, filled(3)) {
		t.Errorf("0 + 3 is %+v", sum)
	}
	since := filled(7).Minus(filled(4))
	if since.RateLimited != 3 || since.Waiters != 7 || since.Reads["word"]["word"] != 3 || since.Times.Loads.Buckets[0] != 3 || since.Loader.Restarts != 3 {
		t.Errorf("since 4: %+v", since)
	}
	if anew := filled(2).Minus(filled(4)); anew.RateLimited != 2 {
		t.Errorf("of counters that began anew: %+v", anew)
	}
	if c := filled(7).Counters(); c.RateLimited != 7 || c.Waiters != 0 || c.L2.Entries != 0 || c.Loader.MemoryBytes != 0 {
		t.Errorf("what only holds now is kept: %+v", c)
	}
}

// A namespace that is replaced goes on counting.
func TestLedger(t *testing.T) {
	var l figures.Ledger
	told := func(n uint64) func() figures.Figures { return func() figures.Figures { return filled(n) } }
	counted := uint64(5)
	old := l.Open("users", func() figures.Figures { return filled(counted) })
	l.Open("orgs", told(1))
	if f, ok := l.Of("users"); !ok || f.RateLimited != 5 || f.Waiters != 5 {
		t.Errorf("%+v, %v", f, ok)
	}
	later := l.Open("users", told(2))
	if f, _ := l.Of("users"); f.RateLimited != 7 || f.Waiters != 7 {
		t.Errorf("both: %+v", f)
	}
	counted++
	if last, ended := old.Close(); ended {
		t.Errorf("the name ended with %+v", last)
	}
	if f, _ := l.Of("users"); f.RateLimited != 8 || f.Waiters != 2 {
		t.Errorf("after the old one closed: %+v", f)
	}
	var names []string
	for name := range l.All() {
		names = append(names, name)
	}
	if got := strings.Join(names, " "); got != "orgs users" {
		t.Errorf("there are %s", got)
	}
	if last, ended := later.Close(); !ended || last.RateLimited != 8 || last.Waiters != 0 {
		t.Errorf("the last: %+v, %v", last, ended)
	}
	if f, ok := l.Of("users"); ok {
		t.Errorf("a name without accounts has %+v", f)
	}
}

func TestRecorder(t *testing.T) {
	var r figures.Recorder
	r.Read(cache.FromL1, time.Millisecond)
	r.Read(cache.FromL1, time.Millisecond+1)
	r.Load(time.Hour)
	r.Waited(0)
	r.Limited()
	r.InflightLimited()
	f := r.Figures()
	if h := f.Times.Reads["l1"]; h.Count != 2 || h.Nanoseconds != 2_000_001 || h.Buckets[2] != 1 || h.Buckets[3] != 1 {
		t.Errorf("reads: %+v", h)
	}
	if h := f.Times.Loads; h.Count != 1 || len(h.Buckets) != len(figures.LoadBounds) || h.Buckets[len(h.Buckets)-1] != 0 {
		t.Errorf("a load of an hour is in a bucket: %+v", h)
	}
	if f.Times.LeaseWaits.Buckets[0] != 1 || f.RateLimited != 1 || f.InflightLimited != 1 {
		t.Errorf("%+v", f)
	}
	if _, timed := f.Times.Reads["l2"]; timed {
		t.Error("hits in L2 are not timed, and have a histogram")
	}
}

// The page and other readers know the figures by these names.
func TestJSON(t *testing.T) {
	text, err := json.Marshal(filled(1))
	const want = `{"reads":{"word":{"word":1}},"misses":{"word":1},"degradedReads":{"word":1},"expiredReads":{"word":1},"passes":{"word":1},"responses":{"word":1},"limitedResponses":{"word":1},"clientErrors":{"word":1},"loads":{"outcomes":{"word":1},"inFlight":1,"queued":1,"suppressed":{"word":1},"openCircuits":1},` +
		`"leases":{"word":1},"remoteLeases":{"word":1},"fills":{"word":1},"writes":{"word":{"word":1}},"retries":1,"rejectedWrites":1,"refreshes":{"word":1},"resets":{"word":1},` +
		`"invalidations":{"sent":1,"received":1,"pending":1,"dropped":1},"waiters":1,"l2":{"entries":1,"bytes":1,"evictions":1,"renewals":1},"rateLimited":1,"inflightLimited":1,` +
		`"times":{"reads":{"word":{"count":1,"nanoseconds":1}},"loads":{"count":1,"nanoseconds":1},"leaseWaits":{"count":1,"nanoseconds":1}},` +
		`"storage":{"maxBytes":1,"usedBytes":1,"evictedBytes":1,"measured":true,"refused":1}}`
	if err != nil || string(text) != want {
		t.Errorf("%s, %v\nwant %s", text, err, want)
	}
}
