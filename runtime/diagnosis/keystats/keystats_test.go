package keystats

import (
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/invalidation"
)

const period = 5 * time.Second

// fleet is a model of Redis that knows the cause of each miss, and the instances in front of it.
type fleet struct {
	dice       *rand.Rand
	samplers   []*Sampler
	namespaces []*Namespace
	// log has the exchange, and cursors how much of it each instance has read.
	log     strings.Builder
	cursors []int

	ttl     time.Duration
	entries map[string]modelEntry
	truth   counts
	reads   float64
}

type modelEntry struct {
	expires time.Time
	lostBy  Cause
}

func newFleet(instances int, ttl time.Duration) *fleet {
	f := &fleet{dice: rand.New(rand.NewPCG(1, 1)), ttl: ttl, entries: map[string]modelEntry{}, cursors: make([]int, instances)}
	for i := range instances {
		s := New(fmt.Sprint("instance ", i))
		f.samplers = append(f.samplers, s)
		f.namespaces = append(f.namespaces, s.Open("users"))
	}
	return f
}

func (f *fleet) read(key string) {
	ns := f.namespaces[f.dice.IntN(len(f.namespaces))]
	ns.Read(key)
	f.reads++
	e, known := f.entries[key]
	switch {
	case !known:
		f.truth[CauseNew]++
	case e.lostBy != CauseInvalidated && !time.Now().Before(e.expires):
		f.truth[CauseExpired]++
	case e.lostBy != CauseUnknown:
		f.truth[e.lostBy]++
	default:
		ns.Found(key, time.Until(e.expires))
		return
	}
	f.entries[key] = modelEntry{expires: time.Now().Add(f.ttl)}
	ns.Loaded(Load{Key: key, TTL: f.ttl, Missed: true})
}

func (f *fleet) lose(key string, by Cause) {
	if e, ok := f.entries[key]; ok && e.lostBy != CauseInvalidated {
		e.lostBy = by
		f.entries[key] = e
	}
	for _, ns := range f.namespaces {
		if by == CauseInvalidated {
			ns.Changed([]string{key})
		}
	}
}

// run calls step at a rate, and returns the sum of the instances. The model counts the last minute.
func (f *fleet) run(duration time.Duration, perSecond int, step func()) (sum Summary) {
	for left := duration; left > 0; left -= period {
		if left == time.Minute {
			f.truth, f.reads = counts{}, 0
		}
		for i, s := range f.samplers { // each at its own time
			for range perSecond * int(period.Seconds()) / len(f.samplers) {
				time.Sleep(time.Second / time.Duration(perSecond))
				step()
			}
			lines, _ := s.Outgoing()
			f.log.WriteString(lines)
			s.Receive(f.log.String()[f.cursors[i]:])
			f.cursors[i] = f.log.Len()
			s.Advance()
		}
	}
	for _, ns := range f.namespaces {
		sum = sum.Plus(*ns.Summary())
	}
	return sum
}

func (f *fleet) hitRatio() float64 { return 1 - f.truth.sum()/f.reads }

func (f *fleet) zipf(keys uint64) func() string {
	z := rand.NewZipf(f.dice, 1.05, 1, keys)
	return func() string { return fmt.Sprint("/item?id=", z.Uint64()) }
}

func wantNear(t *testing.T, what string, got, want float64) {
	t.Helper()
	t.Logf("%s: %.3f, in truth %.3f", what, got, want)
	if math.Abs(got-want) > 0.1 || math.IsNaN(got) {
		t.Errorf("%s is off by more than 10 points", what)
	}
}

func TestSharesOfCauses(t *testing.T) {
	if testing.Short() {
		t.Skip("computes for long in one goroutine")
	}
	workloads := map[string]struct {
		ttl  time.Duration
		step func(f *fleet) func()
	}{
		"all causes among many keys": {time.Minute, func(f *fleet) func() {
			key := f.zipf(1_000_000)
			return func() {
				f.read(key())
				f.lose(key(), []Cause{CauseInvalidated, CauseEvicted}[f.dice.IntN(2)])
			}
		}},
		"a few hot keys are invalidated": {time.Hour, func(f *fleet) func() {
			return func() {
				f.lose(fmt.Sprint("hot", f.dice.IntN(3)), CauseInvalidated)
				f.read(fmt.Sprint("hot", f.dice.IntN(3)))
				f.read(fmt.Sprint(f.dice.Uint64()))
			}
		}},
		"each key is read a few times": {5 * time.Second, func(f *fleet) func() {
			return func() { f.read(fmt.Sprint(f.dice.IntN(40_000))) }
		}},
		"Redis evicts": {time.Hour, func(f *fleet) func() {
			return func() {
				f.read(fmt.Sprint(f.dice.IntN(60_000)))
				f.lose(fmt.Sprint(f.dice.IntN(60_000)), CauseEvicted)
			}
		}},
	}
	for name, w := range workloads {
		for _, instances := range []int{1, 5} {
			t.Run(fmt.Sprint(name, " on ", instances), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					f := newFleet(instances, w.ttl)
					got := f.run(3*time.Minute, 500, w.step(f)).Misses
					for cause, n := range map[Cause]float64{
						CauseNew: got.New, CauseExpired: got.Expired, CauseInvalidated: got.Invalidated, CauseEvicted: got.Evicted,
					} {
						wantNear(t, causeNames[cause], n/got.Sum(), f.truth[cause]/f.truth.sum())
					}
				})
			})
		}
	}
}

func TestPredictionWithoutAParameter(t *testing.T) {
	if testing.Short() {
		t.Skip("computes for long in one goroutine")
	}
	for name, value := range map[string]func(*fleet) any{
		"random":       func(f *fleet) any { return f.dice.Uint64() },
		"milliseconds": func(*fleet) any { return time.Now().UnixMilli() },
		"seconds":      func(*fleet) any { return time.Now().Unix() },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				before, after := newFleet(3, time.Minute), newFleet(3, time.Minute)
				key := before.zipf(100_000)
				got := before.run(3*time.Minute, 300, func() { before.read(fmt.Sprint(key(), "&_t=", value(before))) })
				if len(got.Details.Parameters) != 1 || got.Details.Parameters[0].Text != "_t" {
					t.Fatalf("the suspects are %v", got.Details.Parameters)
				}
				if healthy := after.run(3*time.Minute, 300, func() { after.read(key()) }); healthy.Details.Parameters != nil {
					t.Errorf("without the parameter, the suspects are %v", healthy.Details.Parameters)
				}
				gain := (1 - before.hitRatio()) * got.Details.WithoutParameters.Hits / got.Misses.Sum()
				wantNear(t, "the predicted hit ratio", before.hitRatio()+gain, after.hitRatio())
			})
		})
	}
}

func TestMostFrequentKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(2, time.Hour)
		key := f.zipf(1_000_000)
		var steps int
		got := f.run(time.Minute, 2000, func() {
			f.read(key())
			steps++
			if steps%200 == 0 {
				f.lose("/item?id=7", CauseInvalidated)
			}
		})
		for i := range 3 {
			want := fmt.Sprint("/item?id=", i)
			if !slices.ContainsFunc(got.Details.Keys.Read[:5], func(item Item) bool { return item.Text == want }) {
				t.Errorf("the most read keys lack %s: %v", want, got.Details.Keys.Read)
			}
		}
		if changed := got.Details.Keys.Invalidated; len(changed) != 1 || math.Abs(changed[0].PerSecond-10) > 1 {
			t.Errorf("each instance hears of 10 invalidations a second, and the sum has %v", changed)
		}
	})
}

func TestInvalidatedTagIsBlamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New("a")
		ns := s.Open("users")
		for range 10 {
			time.Sleep(time.Millisecond)
			ns.Loaded(Load{Key: "k", Tags: []string{"quiet", "busy"}, TTL: time.Hour, Missed: true})
			time.Sleep(time.Millisecond)
			ns.Changed([]string{tagFrameKey + "busy"})
		}
		s.Advance()
		s.Advance()
		if got := ns.Misses(); got["new"] != 1 || got["invalidated"] != 9 {
			t.Errorf("misses: %v", got)
		}
		if got := ns.Summary().Details.MissesByTag; len(got) != 1 || got[0].Text != "busy" {
			t.Errorf("blamed tags: %v", got)
		}
	})
}

func TestPrefixExplainsOnlyItsKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New("a")
		ns := s.Open("users")
		for range 2 {
			time.Sleep(30 * time.Hour)
			ns.Loaded(Load{Key: "a:1", TTL: 48 * time.Hour, Missed: true})
			ns.Loaded(Load{Key: "b:1", TTL: 48 * time.Hour, Missed: true})
			time.Sleep(time.Second)
			ns.Changed([]string{invalidation.KeyPrefix("a:").FrameKey()})
		}
		s.Advance()
		s.Advance()
		if got := ns.Misses(); got["invalidated"] != 1 || got["evicted"] != 1 {
			t.Errorf("misses: %v", got)
		}
	})
}

func TestWhichParametersAreSuspected(t *testing.T) {
	s := New("a")
	ns := s.Open("users")
	for n := range 100 {
		key := fmt.Sprintf("/p?token=%d&utm_source=mail&order=%[1]d", n)
		ns.Read(key)
		ns.Loaded(Load{Key: key, Value: fmt.Sprint(n), TTL: time.Hour, Missed: true})
	}
	s.Advance()
	if got := ns.details.query.suspects; !slices.Equal(got, []string{"order", "utm_source"}) {
		t.Errorf("the suspects are %v", got)
	}
	if AnalyticsCookie("_gateway_session") != "" || AnalyticsCookie("_ga_X1") == "" {
		t.Error("a session cookie counts as analytics, or an analytics cookie does not")
	}
}

func TestClosedNamespaceKeepsOnlyHashes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New("a")
		first := s.Open("users")
		first.Read("k")
		first.Loaded(Load{Key: "k", TTL: time.Minute, Missed: true})
		first.Close()
		first.Read("late")
		s.Advance()
		s.Advance()
		if first.details != nil || first.Summary() != nil {
			t.Error("the keys are still there")
		}

		time.Sleep(10 * time.Minute)
		second := s.Open("users")
		second.Loaded(Load{Key: "k", TTL: time.Minute, Missed: true})
		s.Advance()
		s.Advance()
		if got := second.Misses(); got["expired"] != 1 || got["new"] != 0 {
			t.Errorf("after opening it again, the misses are %v", got)
		}

		second.Close()
		time.Sleep(2 * time.Hour)
		s.Advance()
		if lines, _ := s.Outgoing(); lines != "" || len(s.states) != 0 || s.budget.keys.Load()+s.budget.followers.Load()+s.detailed.Load() != 0 {
			t.Errorf("an idle sampler has %d states and %d keys, and sends %q", len(s.states), s.budget.keys.Load(), lines)
		}
	})
}

func heapBytes() uint64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return stats.HeapAlloc
}

func TestMemoryOfManyBusyNamespaces(t *testing.T) {
	if testing.Short() {
		t.Skip("counts two million events")
	}
	const limit = 22 << 20 // of the documented 32 MiB, origins may take 6 and the log of invalidations 4
	before, s := heapBytes(), New("a")
	var namespaces []*Namespace
	for i := range 10_000 {
		namespaces = append(namespaces, s.Open(fmt.Sprint("namespace ", i)))
	}
	long, most := strings.Repeat("/path", 30), uint64(0)
	for round := range 5 {
		for i, ns := range namespaces {
			for n := range 10 + 500*max(1-i/100, 0) {
				key := fmt.Sprint(n, round, long, "?_t=", n, "&p", n, "=1")
				ns.Read(key)
				ns.Loaded(Load{Key: key, Tags: []string{key}, TTL: time.Hour, Missed: true})
				ns.Changed([]string{key, tagFrameKey + key})
				ns.Passed(Pass{Key: key, Path: fmt.Sprint("/", n, "/"), Content: Asset, Cookies: []string{fmt.Sprint("_ga", n)}})
			}
		}
		most = max(most, heapBytes()-before)
		if lines, _ := s.Outgoing(); len(lines) > MaxOutgoingBytes {
			t.Errorf("it sends %d bytes", len(lines))
		}
		s.Advance()
	}
	t.Logf("%.1f MiB", float64(most)/(1<<20))
	if most > limit {
		t.Errorf("it takes more than %d MiB", limit>>20)
	}
	runtime.KeepAlive(namespaces)
}

func FuzzReceive(f *testing.F) {
	other := New("b")
	other.Open("users").Loaded(Load{Key: "k", TTL: time.Hour, Missed: true})
	lines, _ := other.Outgoing()
	f.Add(lines, "/a?b=c&&d &e")
	f.Add(lines[7:]+"2 x y z\n", "?")
	f.Fuzz(func(t *testing.T, lines, key string) {
		s := New("a")
		ns := s.Open("users")
		for range 2 * minParameterReads {
			ns.Read(key)
			ns.Loaded(Load{Key: key, TTL: time.Hour, Missed: true})
		}
		s.Receive(lines)
		s.Advance()
		s.Advance()
		var sum uint64
		for _, n := range ns.Misses() {
			sum += n
		}
		if sum != 2*minParameterReads {
			t.Errorf("the misses are %v", ns.Misses())
		}
	})
}
