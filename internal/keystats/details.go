package keystats

import (
	"cmp"
	"iter"
	"math/bits"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"
)

// assumedTTL is that of a route's responses until one has been stored.
const assumedTTL = 2 * time.Minute

// details are what only the busiest namespaces count. Their state's lock guards them.
type details struct {
	seconds float64

	read, missed, changed               topList
	missedTags, changedTags, blamedTags topList
	passes, cookies                     topList

	prefixes         []prefixChange // oldest first
	lastTTL          time.Duration
	expiries         expiries
	query            queries
	withoutAnalytics simulation
}

func newDetails(of *follower) *details {
	return &details{query: queries{of: of}, withoutAnalytics: newSimulation(of, "cookies")}
}

func (d *details) simulations() iter.Seq[*follower] {
	return func(yield func(*follower) bool) {
		if yield(&d.withoutAnalytics.follower) && d.query.ignoring != nil {
			yield(&d.query.ignoring.follower)
		}
	}
}

func (d *details) passed(key, reason string, cookies []string) {
	d.passes.add(xxhash.Sum64String(reason), reason, 1)
	for _, name := range cookies {
		d.cookies.add(xxhash.Sum64String(name), name, 1)
	}
	if len(cookies) > 0 && !slices.ContainsFunc(cookies, func(name string) bool { return AnalyticsCookie(name) == "" }) {
		d.withoutAnalytics.simulate(key, now(), cmp.Or(d.lastTTL, assumedTTL))
	}
}

// advance ends a period, and returns the recent rates.
func (d *details) advance(p periodEnd) *Details {
	d.seconds += p.seconds
	s := new(Details)
	for _, pair := range []struct {
		from *topList
		to   *List
	}{
		{&d.read, &s.Keys.Read}, {&d.missed, &s.Keys.Missed}, {&d.changed, &s.Keys.Invalidated},
		{&d.missedTags, &s.Tags.Missed}, {&d.changedTags, &s.Tags.Invalidated}, {&d.blamedTags, &s.MissesByTag},
		{&d.passes, &s.Passes}, {&d.cookies, &s.Cookies},
	} {
		*pair.to = pair.from.top(p.listLength, d.seconds)
		pair.from.decay(p.decay)
	}
	s.Expiries = d.expiries.advance(p, d.seconds)
	s.WithoutAnalytics = d.withoutAnalytics.advance(p, d.seconds)
	s.Parameters, s.WithoutParameters = d.query.advance(p, d.seconds)
	d.seconds *= p.decay
	return s
}

// simulation is a cache with another setting, which gets the requests that the setting would change.
type simulation struct {
	follower

	// These decay.
	outcomes            counts
	compared, differing float64
}

func newSimulation(of *follower, setting string) simulation {
	return simulation{follower: follower{sampler: of.sampler, id: of.hash("\x00simulation:" + setting)}}
}

func (s *simulation) advance(p periodEnd, seconds float64) Simulation {
	outcomes, _ := s.follower.advance(p)
	s.outcomes.add(outcomes)
	result := Simulation{Requests: rounded(s.outcomes.sum() / seconds), Hits: rounded(s.outcomes[CauseEvicted] / seconds)}
	result.Compared = rounded(s.compared / seconds)
	result.Differing = rounded(s.differing / seconds)
	s.outcomes.scale(p.decay)
	s.compared *= p.decay
	s.differing *= p.decay
	return result
}

// expiries counts the misses of expired keys.
type expiries Expiries

func (e *expiries) add(last record, at instant, weight float64, absent bool) {
	if absent {
		e.Absent += weight
	}
	bucket := bits.Len64(uint64(at.sub(last.loaded) / firstAgeBound))
	e.Ages[min(bucket, len(e.Ages)-1)] += weight
	e.TTLSeconds += weight * last.expires.sub(last.loaded).Seconds()
}

func (e *expiries) advance(p periodEnd, seconds float64) (rates Expiries) {
	for i := range e.Ages {
		rates.Ages[i] = rounded(e.Ages[i] / seconds)
		e.Ages[i] *= p.decay
	}
	rates.TTLSeconds = rounded(e.TTLSeconds / seconds)
	e.TTLSeconds *= p.decay
	rates.Absent = rounded(e.Absent / seconds)
	e.Absent *= p.decay
	return rates
}
