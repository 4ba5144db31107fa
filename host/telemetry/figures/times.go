package figures

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/loader"
)

// Times are how long things took.
type Times struct {
	Reads      map[string]Histogram `json:"reads"` // by source; not of hits in L2
	Loads      Histogram            `json:"loads"`
	LeaseWaits Histogram            `json:"leaseWaits"` // of readers, for another instance's load
}

// Histogram counts things by how long they took.
type Histogram struct {
	Count       uint64   `json:"count"`
	Nanoseconds uint64   `json:"nanoseconds"` // of all together
	Buckets     []uint64 `json:"-"`           // up to each bound, and not up to the one before; longer ones are in Count alone
}

// The bounds of the buckets.
var (
	ReadBounds = []time.Duration{50 * time.Microsecond, 200 * time.Microsecond, time.Millisecond, 3 * time.Millisecond, 10 * time.Millisecond,
		30 * time.Millisecond, 100 * time.Millisecond, 300 * time.Millisecond, time.Second, 5 * time.Second, 30 * time.Second}
	LoadBounds = []time.Duration{time.Millisecond, 5 * time.Millisecond, 20 * time.Millisecond, 50 * time.Millisecond, 100 * time.Millisecond,
		250 * time.Millisecond, 500 * time.Millisecond, time.Second, 2500 * time.Millisecond, 10 * time.Second, time.Minute}
	WaitBounds = []time.Duration{2 * time.Millisecond, 10 * time.Millisecond, 50 * time.Millisecond, 250 * time.Millisecond, time.Second,
		3 * time.Second, 10 * time.Second}
)

// mostBounds is the length of the longest of them.
const mostBounds = 11

func (c counter) histogram(f, g Histogram) Histogram {
	out := Histogram{Count: c(f.Count, g.Count), Nanoseconds: c(f.Nanoseconds, g.Nanoseconds)}
	if len(g.Buckets) == 0 {
		out.Buckets = f.Buckets
		return out
	}
	out.Buckets = slices.Clone(g.Buckets)
	clear(out.Buckets)
	copy(out.Buckets, f.Buckets)
	for i, n := range g.Buckets {
		out.Buckets[i] = c(out.Buckets[i], n)
	}
	return out
}

// Recorder counts what a cache's own figures do not have: how long its reads and loads
// took, and how many requests its limits refused. It is part of a cache's Observer; the
// zero Recorder is ready.
type Recorder struct {
	reads        [cache.Sources]timer
	loads, waits timer
	limited      atomic.Uint64 // for their rate
	full         atomic.Uint64 // for what others had brought
	failure      atomic.Pointer[Failure]
	evictedBytes atomic.Uint64
	eviction     atomic.Pointer[Eviction] // the last
}

// Failure is a load that failed.
type Failure struct {
	At      time.Time `json:"at"`
	Message string    `json:"message"` // a clean line
	load    uint64    // its number
}

// timer is a Histogram that is written to.
type timer struct {
	count, nanoseconds atomic.Uint64
	buckets            [mostBounds]atomic.Uint64
}

func (t *timer) add(took time.Duration, bounds []time.Duration) {
	t.count.Add(1)
	t.nanoseconds.Add(uint64(max(took, 0)))
	if i, _ := slices.BinarySearch(bounds, took); i < len(bounds) {
		t.buckets[i].Add(1)
	}
}

func (t *timer) histogram(bounds []time.Duration) Histogram {
	h := Histogram{Buckets: make([]uint64, len(bounds))}
	for i := range h.Buckets {
		h.Buckets[i] = t.buckets[i].Load()
	}
	h.Count, h.Nanoseconds = t.count.Load(), t.nanoseconds.Load() // later: none is in a bucket and not here
	return h
}

// Read implements cache.Observer.
func (r *Recorder) Read(source cache.Source, took time.Duration) {
	r.reads[source].add(took, ReadBounds)
}

// Load implements cache.Observer.
func (r *Recorder) Load(took time.Duration) { r.loads.add(took, LoadBounds) }

// Waited implements cache.Observer.
func (r *Recorder) Waited(took time.Duration) { r.waits.add(took, WaitBounds) }

// Limited counts a request that was refused for its rate.
func (r *Recorder) Limited() { r.limited.Add(1) }

// InflightLimited counts a request that was refused for what others had brought.
func (r *Recorder) InflightLimited() { r.full.Add(1) }

// Failed remembers why the last load failed. A text that may quote a key is not for it.
func (r *Recorder) Failed(err error) {
	r.failure.Store(&Failure{At: time.Now(), Message: loader.Clean(err.Error()), load: r.loads.count.Load()})
}

// LastFailure is that of the last load that failed, nil for none; ended is true when
// others have gone well since.
func (r *Recorder) LastFailure() (f *Failure, ended bool) {
	f = r.failure.Load()
	return f, f != nil && r.loads.count.Load() > f.load
}

// Figures are what was recorded.
func (r *Recorder) Figures() Figures {
	f := Figures{RateLimited: r.limited.Load(), InflightLimited: r.full.Load(), EvictedBytes: r.evictedBytes.Load(), Times: Times{Reads: map[string]Histogram{},
		Loads: r.loads.histogram(LoadBounds), LeaseWaits: r.waits.histogram(WaitBounds)}}
	for source := range cache.Source(cache.Sources) {
		if source != cache.FromL2 {
			f.Times.Reads[source.String()] = r.reads[source].histogram(ReadBounds)
		}
	}
	return f
}
