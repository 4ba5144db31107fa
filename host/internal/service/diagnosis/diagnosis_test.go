package diagnosis

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cocache/cocache/host/figures"
	"github.com/cocache/cocache/host/internal/service/fleet"
	"github.com/cocache/cocache/internal/keystats"
)

// cacheWith has 1000 reads, of which those that are not hits are loads with the given causes.
func cacheWith(hits uint64, misses keystats.Misses) *Namespace {
	ns := &Namespace{ShowKeys: true, KeyStats: keystats.Summary{Misses: misses, Details: new(keystats.Details)}}
	ns.Name, ns.Type = "users", "cache"
	ns.Traffic.Reads = 1000
	ns.Traffic.MemoryHits = hits
	ns.Traffic.Loads = 1000 - hits
	return ns
}

func codesOf(findings []Finding) (codes []string) {
	for _, f := range findings {
		codes = append(codes, f.Code)
	}
	return codes
}

func TestFindingsAndTheirOrder(t *testing.T) {
	origin := func(name string, median float64) fleet.Origin {
		return fleet.Origin{Origin: name, Requests: 100, Latency: &fleet.Percentiles{P50: median, P90: median, P99: median}}
	}
	suspect := func(name string) func(*Namespace) {
		return func(ns *Namespace) {
			ns.KeyStats.Details.Parameters = keystats.List{{Text: name, PerSecond: 1}}
			ns.KeyStats.Details.WithoutParameters = keystats.Simulation{Requests: 1, Hits: 1, Compared: 1, Differing: 1}
		}
	}
	for name, c := range map[string]struct {
		hits   uint64
		misses keystats.Misses
		change func(*Namespace)
		want   []string
	}{
		"a high hit ratio":      {hits: 850, misses: keystats.Misses{Expired: 1}},
		"a cache that fills":    {hits: 500, misses: keystats.Misses{New: 1}},
		"only new keys":         {hits: 100, misses: keystats.Misses{New: 1}, want: []string{"new-keys"}},
		"the larger cause wins": {hits: 200, misses: keystats.Misses{Expired: 3, Evicted: 5}, want: []string{"evictions", "ttl-too-short"}},
		"stale values at once": {hits: 400, misses: keystats.Misses{Expired: 1},
			change: func(ns *Namespace) { ns.Traffic.StaleReads = 590 }},
		"a fall lowers the bar": {hits: 850, misses: keystats.Misses{Invalidated: 1}, want: []string{"invalidations"},
			change: func(ns *Namespace) { ns.History.Minutes = []fleet.Point{{Reads: 100, Hits: 99}} }},
		"results that are not stored": {misses: keystats.Misses{New: 1}, want: []string{"not-stored"},
			change: func(ns *Namespace) { ns.KeyStats.Unstored = 1 }},
		"a parameter that selects the content": {misses: keystats.Misses{New: 1}, want: []string{"new-keys"}, change: suspect("id")},
		"a cache buster in pages that differ":  {misses: keystats.Misses{New: 1}, want: []string{"query-parameter"}, change: suspect("_t")},
		"one origin that is not fast": {hits: 900,
			change: func(ns *Namespace) { ns.Origins = []fleet.Origin{origin("a", 0.4)} }},
		"one slow origin of two": {hits: 900, want: []string{"origin-slow"},
			change: func(ns *Namespace) { ns.Origins = []fleet.Origin{origin("a", 0.4), origin("b", 0.01)} }},
		"a failing origin precedes the failed reads": {hits: 900, want: []string{"origin-fails", "reads-fail"},
			change: func(ns *Namespace) {
				ns.Origins = []fleet.Origin{origin("a", 0.01)}
				ns.Origins[0].Statuses.ServerErrors = 50
				ns.Traffic.FailedReads, ns.Traffic.FailedLoads = 50, 50
				ns.LastError = &figures.Failure{Message: "status 500"}
			}},
		"two reasons for not caching": {want: []string{"not-cached", "not-cached"},
			change: func(ns *Namespace) {
				ns.Traffic.Passes = 1000
				ns.KeyStats.Details.Passes = keystats.List{{Text: "set-cookie", PerSecond: 9}, {Text: "private", PerSecond: 6}, {Text: "no-store", PerSecond: 1}}
			}},
	} {
		t.Run(name, func(t *testing.T) {
			ns := cacheWith(c.hits, c.misses)
			if c.change != nil {
				c.change(ns)
			}
			if got := new(Service).Of(ns).Findings; !slices.Equal(codesOf(got), c.want) {
				t.Errorf("got %+v, want %v", got, c.want)
			}
		})
	}
}

func TestRedisOutageComesFirst(t *testing.T) {
	s := &Service{View: fleet.View{LocalOnly: true}}
	ns := cacheWith(100, keystats.Misses{New: 1})
	if got := codesOf(s.Of(ns).Findings); !slices.Equal(got, []string{"redis-unreachable", "new-keys"}) {
		t.Errorf("the namespace has %v", got)
	}
	if got := codesOf(s.Rank(nil).Findings); !slices.Equal(got, []string{"redis-unreachable"}) {
		t.Errorf("the service has %v", got)
	}
}

func TestPendingInvalidationsMentionOnlyReadsThatBypassRedis(t *testing.T) {
	const retries = "The instances that received them keep retrying."
	for degraded, want := range map[uint64][]string{0: {retries}, 100: {retries, "10% of reads bypass Redis."}} {
		ns := cacheWith(900, keystats.Misses{})
		ns.Traffic.PendingInvalidations = 2
		ns.Traffic.DegradedReads = degraded
		if f := new(Service).Of(ns).Findings[0]; f.Code != "invalidations-pending" || !slices.Equal(f.Evidence, want) {
			t.Errorf("with %d degraded reads: %+v", degraded, f)
		}
	}
}

func TestMissesOfRemoteLeasesAreShown(t *testing.T) {
	ns := cacheWith(900, keystats.Misses{Expired: 1})
	ns.Traffic.Loads = 0
	if r := new(Service).Of(ns); r.Misses == nil || r.Misses.Expired != 1 || r.Notes != nil {
		t.Errorf("%+v", r)
	}
}

func TestExpiredNegativeEntriesNameTheirOwnSetting(t *testing.T) {
	for absent, want := range map[float64]string{1: "With ttl: ", 9: "With absent-ttl: "} {
		ns := cacheWith(0, keystats.Misses{Expired: 10})
		ns.KeyStats.Details.Expiries = keystats.Expiries{Ages: [22]float64{9: 10}, TTLSeconds: 300, Absent: absent}
		if advice := new(Service).Of(ns).Findings[0].Advice; !strings.HasPrefix(advice, want) {
			t.Errorf("with %v absent keys of 10: %s", absent, advice)
		}
	}
}

func TestHeadlineNamesTheLatestGoodMinute(t *testing.T) {
	ns := cacheWith(320, keystats.Misses{New: 1})
	ns.History.Minutes = []fleet.Point{{Reads: 100, Hits: 91}, {Reads: 2, Hits: 2}, {Reads: 100, Hits: 90}, {Reads: 100, Hits: 60}}
	if got := new(Service).Of(ns).Headline; got != "Hit ratio 32% (91% 2 minutes ago)" {
		t.Error(got)
	}
}

func TestSessionCookieIsNeverRecommended(t *testing.T) {
	ns := cacheWith(0, keystats.Misses{})
	ns.Traffic.Passes = 1000
	*ns.KeyStats.Details = keystats.Details{
		Passes:           keystats.List{{Text: "credentials", PerSecond: 10}},
		Cookies:          keystats.List{{Text: "_ga_X1", PerSecond: 10}, {Text: "session", PerSecond: 5}},
		WithoutAnalytics: keystats.Simulation{Requests: 5, Hits: 4},
	}
	f := new(Service).Of(ns).Findings[0]
	if f.Advice != `With cookies.ignore: ["_ga_*"], the hit ratio would be about 40%.` || !strings.Contains(f.Evidence[0], `"session"`) {
		t.Errorf("%+v", f)
	}
}

func TestRankingIsBoundedAndPutsFailuresFirst(t *testing.T) {
	var namespaces []*Namespace
	for i := range 30 {
		ns := cacheWith(0, keystats.Misses{Expired: 1})
		ns.Name = fmt.Sprintf("team-%d/users", i)
		ns.Traffic.ReadsPerSecond = float64(i)
		namespaces = append(namespaces, ns)
	}
	namespaces[3].StartError = "out of memory"
	r := new(Service).Rank(namespaces)
	if len(r.Namespaces) != maxRanked || len(r.Tenants) != maxRanked || len(r.Notes) != 1 {
		t.Fatalf("%+v", r)
	}
	if r.Namespaces[0].Namespace != "team-3/users" || r.Namespaces[1].Namespace != "team-29/users" || r.Tenants[0].Tenant != "team-3" {
		t.Errorf("%+v", r)
	}
}
