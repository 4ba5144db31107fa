package diagnosis

// The incidents of package host cover the causes. These tests cover what needs a fleet, a real Redis or a long past.

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/diagnosis/fleetstats"
	"github.com/cocache/cocache/host/telemetry/figures"
	"github.com/cocache/cocache/runtime/diagnosis/cause"
	"github.com/cocache/cocache/runtime/diagnosis/keystats"
)

func serviceWith(view fleetstats.View) *Service {
	return &Service{View: view, Definition: func(string) config.Namespace { return config.Namespace{} }}
}

// cacheWith has 1000 reads, of which those that are not hits have one cause.
func cacheWith(hits uint64, why cause.Cause) *Namespace {
	ns := &Namespace{ShowKeys: true, KeyStats: keystats.Summary{Details: new(keystats.Details)}}
	ns.Name, ns.Type = "users", "cache"
	ns.Traffic.Reads = 1000
	ns.Traffic.MemoryHits = hits
	ns.Present = minute(0, 1000, float32(hits))
	ns.Causes.Add(cause.Count{Cause: why, N: float64(1000 - hits)})
	return ns
}

func minute(ago int, reads, hits float32) fleetstats.Period {
	measures := fleetstats.Measures{fleetstats.Reads: reads, fleetstats.Misses: reads - hits, fleetstats.MemoryHits: hits}
	return fleetstats.Period{Measures: measures, Start: time.Now().Add(-time.Duration(ago) * time.Minute)}
}

func codesOf(findings []Finding) (codes []string) {
	for _, f := range findings {
		codes = append(codes, f.Code)
	}
	return codes
}

func TestThresholdsOfMisses(t *testing.T) {
	for name, c := range map[string]struct {
		hits   uint64
		misses keystats.Misses
		past   []fleetstats.Period
		want   []string
	}{
		"a high hit ratio":      {hits: 850, misses: keystats.Misses{Expired: 1}},
		"a cache that fills":    {hits: 500, misses: keystats.Misses{New: 1}},
		"only new keys":         {hits: 100, misses: keystats.Misses{New: 1}, want: []string{"new-keys"}},
		"the larger cause wins": {hits: 200, misses: keystats.Misses{Invalidated: 3, Evicted: 5}, want: []string{"evictions", "invalidations"}},
		"a fall lowers the bar": {hits: 850, misses: keystats.Misses{Invalidated: 1}, past: []fleetstats.Period{minute(2, 100, 99)}, want: []string{"invalidations"}},
	} {
		ns := cacheWith(c.hits, cause.Missing)
		ns.KeyStats.Misses, ns.Past = c.misses, c.past
		if got := serviceWith(fleetstats.View{}).Of(ns); !slices.Equal(codesOf(got.Findings), c.want) || got.Misses == nil {
			t.Errorf("%s: got %+v, want %v", name, got, c.want)
		}
	}
}

func TestOriginIsComparedWithItsOwnPast(t *testing.T) {
	taking := func(seconds float32) fleetstats.Measures {
		return fleetstats.Measures{fleetstats.Loads: 10, fleetstats.LoadSeconds: 10 * seconds}
	}
	ns := cacheWith(900, cause.Missing)
	ns.Origins = []fleetstats.Origin{{Origin: "steady", Latency: new(fleetstats.Percentiles)}, {Origin: "slower", Latency: &fleetstats.Percentiles{P50: 0.3}},
		{Origin: "long polls", Latency: &fleetstats.Percentiles{P50: 0.01}}}
	ns.Past = []fleetstats.Period{{Origins: map[string]fleetstats.Measures{"steady": taking(1.5), "slower": taking(0.01), "long polls": taking(0.1)}}}
	ns.Present.Origins = map[string]fleetstats.Measures{"steady": taking(1.5), "slower": taking(0.3), "long polls": taking(1.3)}
	if got := serviceWith(fleetstats.View{}).Of(ns).Findings; len(got) != 1 || got[0].Summary != "The origin slower is slow." {
		t.Errorf("got %+v", got)
	}
}

func TestTroubleOfRedisExplainsItsSymptoms(t *testing.T) {
	for code, view := range map[string]fleetstats.View{"redis-unreachable": {LocalOnly: true}, "redis-slow": {RedisSeconds: 0.4}} {
		ns := cacheWith(100, cause.Bypass.With("redis-down"))
		ns.Traffic.PendingInvalidations = 2
		got := serviceWith(view).Of(ns).Findings
		if len(got) != 1 || got[0].Code != code || !strings.Contains(fmt.Sprint(got[0].Evidence), "2 invalidations") {
			t.Errorf("the namespace has %+v", got)
		}
		if r := serviceWith(view).Rank([]*Namespace{ns}); !slices.Equal(codesOf(r.Findings), []string{code}) || len(r.Namespaces) > 0 {
			t.Errorf("the service has %+v", r)
		}
	}
}

func TestHeadlineNamesTheLatestGoodMinute(t *testing.T) {
	ns := cacheWith(320, cause.Missing)
	ns.Past = []fleetstats.Period{minute(4, 100, 91), minute(3, 2, 2), minute(2, 100, 90), minute(1, 100, 60)}
	if got := serviceWith(fleetstats.View{}).Of(ns).Headline; got != "Hit ratio 32% (91% 2 minutes ago)" {
		t.Error(got)
	}
}

func TestOnlyAChangeAtTheOnsetIsBlamed(t *testing.T) {
	onset := time.Now().Add(-2 * time.Minute)
	for before, want := range map[time.Duration]bool{time.Minute: false, 5 * time.Second: true, -time.Minute: false} {
		ns := cacheWith(0, cause.LoaderError)
		ns.Causes[0].Healthy, ns.Causes[0].First = onset.Unix()-1, onset.Unix()
		ns.Deployment = &fleetstats.Deployment{Version: 2, Time: onset.Add(-before)}
		if f := serviceWith(fleetstats.View{}).Of(ns).Findings[0]; strings.Contains(f.Advice, "rollback users 1") != want {
			t.Errorf("deployed %v before the first error: %+v", before, f)
		}
	}
}

func TestFixThatWorksIsNotRolledBack(t *testing.T) {
	onset, fixed := time.Now().Add(-2*time.Minute), time.Now().Add(-30*time.Second)
	for lastError, want := range map[time.Time]bool{fixed: false, time.Now(): true} {
		ns := cacheWith(500, cause.LoaderError)
		ns.Causes[0].Healthy, ns.Causes[0].First = onset.Unix()-1, onset.Unix()
		ns.Deployment, ns.Deployed = &fleetstats.Deployment{Version: 3, Time: fixed}, map[uint64]time.Time{2: onset}
		ns.LastError = &figures.Failure{At: lastError}
		if f := serviceWith(fleetstats.View{}).Of(ns).Findings[0]; strings.Contains(f.Advice, "rollback users 1") != want {
			t.Errorf("with an error %v after the fix: %+v", lastError.Sub(fixed), f)
		}
	}
}

func TestRankingIsBoundedAndOrderedByHarm(t *testing.T) {
	var namespaces []*Namespace
	for range 30 {
		namespaces = append(namespaces, cacheWith(0, cause.NoStore))
	}
	namespaces[3], namespaces[9] = cacheWith(0, cause.LoaderError), cacheWith(700, cause.LoaderError)
	for i, ns := range namespaces {
		ns.Name = fmt.Sprintf("team-%d/users", i)
		ns.Traffic.ReadsPerSecond = float64(i * i)
	}
	r := serviceWith(fleetstats.View{}).Rank(namespaces)
	if len(r.Namespaces) != maxRanked || len(r.Tenants) != maxRanked || len(r.Notes) != 1 {
		t.Fatalf("%+v", r)
	}
	for i, tenant := range []string{"team-3", "team-9", "team-29"} {
		if r.Namespaces[i].Namespace != tenant+"/users" || r.Tenants[i].Tenant != tenant {
			t.Errorf("place %d has %+v and %+v", i, r.Namespaces[i], r.Tenants[i])
		}
	}
}

func TestSharedLimitNamesItsBusiestNamespace(t *testing.T) {
	ns := cacheWith(500, cause.Refused.With("limits.keys-per-second = 3"))
	ns.Storage = "shop~id~users"
	batch, foreign := ns.Namespace, ns.Namespace
	batch.Name, batch.Storage = "batch", "shop~id~batch"
	foreign.Storage = "other~id~users"
	batch.Traffic.Reads, foreign.Traffic.Reads = 3000, 9000
	f := serviceWith(fleetstats.View{Namespaces: []fleetstats.Namespace{ns.Namespace, batch, foreign}}).Of(ns).Findings[0]
	if !strings.HasSuffix(f.Summary, "share it, and batch takes 75% of the reads.") {
		t.Errorf("%+v", f)
	}

	for name, c := range map[string]struct{ ownWrites, reads, writes uint64 }{
		"another only invalidates":      {writes: 3000},
		"another mostly writes":         {reads: 2000, writes: 3000},
		"its own writes may be refused": {ownWrites: 50, reads: 3000},
	} {
		ns.Traffic.Writes = c.ownWrites
		batch.Traffic.Reads, batch.Traffic.Writes = c.reads, c.writes
		f := serviceWith(fleetstats.View{Namespaces: []fleetstats.Namespace{ns.Namespace, batch}}).Of(ns).Findings[0]
		if f.Code != "limited" || strings.Contains(f.Summary+f.Advice, "batch") {
			t.Errorf("%s: %+v", name, f)
		}
	}
}

func TestInstanceWithAllErrorsIsNamed(t *testing.T) {
	ns := cacheWith(500, cause.LoaderError)
	ns.Traffic.FailedReads = 500
	ns.Instances = []fleetstats.Share{{Instance: "good"}, {Instance: "/bad"}}
	ns.Instances[1].Traffic.Reads, ns.Instances[1].Traffic.FailedReads = 500, 500
	for digest, differs := range map[string]bool{"": false, "other": true} {
		instances := make([]fleetstats.Instance, 2)
		instances[1].ID, instances[1].ConfigDigest = "bad", digest
		evidence := fmt.Sprint(serviceWith(fleetstats.View{Instances: instances}).Of(ns).Findings[0].Evidence)
		if !strings.Contains(evidence, "instance /bad has 100% of the errors") || strings.Contains(evidence, "configuration differs") != differs {
			t.Error(evidence)
		}
	}
}

func TestSlowInputIsNamed(t *testing.T) {
	ns, price := cacheWith(700, cause.Missing), fleetstats.Namespace{Storage: "price"}
	price.Name, price.Traffic.MeanLoadSeconds = "price", 1.2
	ns.Present.Measures[fleetstats.Loads], ns.Present.Measures[fleetstats.LoadSeconds] = 10, 12
	ns.Traffic.LoadLatency = &fleetstats.Percentiles{P50: 1.2}
	s := serviceWith(fleetstats.View{Namespaces: []fleetstats.Namespace{price}})
	s.Definition = func(string) config.Namespace {
		return config.Namespace{Loader: &config.Loader{AllowNamespaces: []string{"price"}}}
	}
	if f := s.Of(ns).Findings[0]; !strings.Contains(f.Summary, "reads the namespace price, whose loads take 1.2 s") {
		t.Errorf("%+v", f)
	}
}

func TestExpiriesAreAFaultOnlyIfThereAreMore(t *testing.T) {
	busy := minute(3, 3000, 2700)
	for name, c := range map[string]struct {
		past []fleetstats.Period
		want []string
	}{
		"fewer reads":         {past: []fleetstats.Period{busy}},
		"after a busy minute": {past: []fleetstats.Period{busy, minute(2, 1000, 950)}, want: []string{"ttl-too-short"}},
	} {
		ns := cacheWith(700, cause.Missing)
		ns.KeyStats.Misses.Expired, ns.Past = 1, c.past
		if got := serviceWith(fleetstats.View{}).Of(ns).Findings; !slices.Equal(codesOf(got), c.want) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestInstanceThatIsSlowToReachRedisIsNamed(t *testing.T) {
	for fastest, want := range map[float32]string{0.001: "The instance b is slow", 0.12: "Redis is slow"} {
		s := serviceWith(fleetstats.View{RedisSeconds: 0.15, SlowestToRedis: "b", FastestRedisSeconds: fastest})
		if f := s.Rank(nil).Findings[0]; !strings.HasPrefix(f.Summary, want) {
			t.Errorf("%+v", f)
		}
	}
}

func TestStallsOfRedisDifferFromWaitsForLeases(t *testing.T) {
	for waited, want := range map[float32]bool{0: true, 140: false} {
		ns := cacheWith(100, cause.Missing)
		ns.Traffic.RedisHits, ns.Traffic.RedisLatency = 900, &fleetstats.Percentiles{P90: 0.5}
		ns.Past = []fleetstats.Period{minute(2, 1000, 100)}
		ns.Present.Measures[fleetstats.ReadSeconds], ns.Present.Measures[fleetstats.WaitSeconds] = 150, waited
		if got := serviceWith(fleetstats.View{}).Of(ns).Findings; slices.Contains(codesOf(got), "redis-slow") != want {
			t.Errorf("after waits of %v s: %+v", waited, got)
		}
	}
}

func TestRareKeysAreNotRanked(t *testing.T) {
	ns := cacheWith(500, cause.LoaderError)
	ns.Traffic.FailedLoads = 500
	ns.KeyStats.Details.FailedKeys = keystats.List{{Text: "hot", PerSecond: 1}, {Text: "rare", PerSecond: 0.1}, {Text: "once", PerSecond: 0.02}}
	if f := serviceWith(fleetstats.View{}).Of(ns).Findings[0]; !slices.Contains(f.Evidence, `Keys that fail often include "hot".`) {
		t.Errorf("%+v", f)
	}
}

func TestSurgeOfReadsIsNamed(t *testing.T) {
	for before, want := range map[float32]bool{100: true, 900: false} {
		ns := cacheWith(0, cause.NoStore)
		ns.Past = []fleetstats.Period{minute(4, 30, 29), minute(3, before, before-1), minute(2, 1000, 0)}
		if f := serviceWith(fleetstats.View{}).Of(ns).Findings[0]; strings.Contains(fmt.Sprint(f.Evidence), "risen to 1000 a minute, from at most") != want {
			t.Errorf("after %v reads: %+v", before, f)
		}
	}
}

func TestFillingMemoryIsNoFault(t *testing.T) {
	ns := cacheWith(300, cause.Missing)
	ns.Traffic.RedisHits, ns.Present.Measures[fleetstats.Misses] = 700, 0
	ns.Past = []fleetstats.Period{minute(2, 1000, 1000)}
	if got := serviceWith(fleetstats.View{}).Of(ns).Findings; len(got) > 0 {
		t.Errorf("%+v", got)
	}
}

func TestTimeoutsAreTheOriginsOnlyIfItIsSlower(t *testing.T) {
	for seconds, want := range map[float32]string{0.2: "reads-fail", 2: "origin-slow"} {
		ns := cacheWith(0, cause.Timeout.With("loader.limits.timeout"))
		ns.Origins = []fleetstats.Origin{{Origin: "a", Requests: 10, Timeouts: 10}}
		ns.Past = []fleetstats.Period{{Origins: map[string]fleetstats.Measures{"a": {fleetstats.Loads: 10, fleetstats.LoadSeconds: 1.9}}}}
		ns.Present.Origins = map[string]fleetstats.Measures{"a": {fleetstats.Loads: 10, fleetstats.LoadSeconds: 10 * seconds}}
		if got := serviceWith(fleetstats.View{}).Of(ns).Findings; !slices.Equal(codesOf(got), []string{want}) {
			t.Errorf("after %v s: %+v", seconds, got)
		}
	}
}

func TestSlowLoadsOfTheProxyAreSlowBodies(t *testing.T) {
	ns := cacheWith(700, cause.Missing)
	ns.Engine, ns.Origins = "http", []fleetstats.Origin{{Origin: "a"}}
	ns.Present.Measures[fleetstats.Loads], ns.Present.Measures[fleetstats.LoadSeconds] = 10, 28
	ns.Traffic.LoadLatency = &fleetstats.Percentiles{P50: 2.8}
	if f := serviceWith(fleetstats.View{}).Of(ns).Findings[0]; !strings.HasPrefix(f.Summary, "The origin a sends its bodies slowly.") {
		t.Errorf("%+v", f)
	}
}

func TestExpiriesAreListedWithoutASubject(t *testing.T) {
	ns := cacheWith(900, cause.TTLOfNamespace)
	ns.Causes.Add(cause.Count{Cause: cause.TTLOfNotFound, N: 100})
	ns.KeyStats.Misses = keystats.Misses{New: 1, Expired: 3}
	want := []Cause{{Cause: "expired", Share: 0.75}, {Cause: "new", Share: 0.25}}
	same := func(a, b Cause) bool {
		return a.Cause == b.Cause && a.Subject == b.Subject && percent(a.Share) == percent(b.Share)
	}
	if got := serviceWith(fleetstats.View{}).Of(ns).Causes; !slices.EqualFunc(got, want, same) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestErrorsIncludeFailedWrites(t *testing.T) {
	ns := cacheWith(1000, cause.Missing)
	ns.Traffic.Requests, ns.Traffic.FailedWrites = 2000, 500
	if got := serviceWith(fleetstats.View{}).Of(ns).Figures[0]; got != (Figure{Name: "Errors", Now: "25%"}) {
		t.Errorf("got %+v", got)
	}
}

func TestEvictionsNameTheLimitThatCausesThem(t *testing.T) {
	for name, c := range map[string]struct {
		missed           cause.Cause
		evictedAt, quota int64 // in MiB
		code, says       string
	}{
		"quota":                     {cause.Evicted, 2, 2, "quota-too-small", "raise storage.max-bytes"},
		"lowered quota":             {cause.Evicted, 2, 1, "quota-too-small", "raise storage.max-bytes"},
		"raised quota":              {cause.Evicted, 2, 8, "evictions", "its earlier storage.max-bytes of 2MiB"},
		"removed quota":             {cause.Evicted, 2, 0, "evictions", "its earlier storage.max-bytes of 2MiB"},
		"maxmemory":                 {cause.Evicted, 0, 64, "evictions", "raise Redis's maxmemory"},
		"maxmemory without a quota": {cause.Evicted, 0, 0, "evictions", "raise Redis's maxmemory"},
		"new keys":                  {cause.New, 0, 0, "new-keys", "evicted 3.0 MiB in the last minute to keep Redis below its maxmemory"},
	} {
		ns := cacheWith(100, c.missed)
		ns.Traffic.EvictedBytes = 3 << 20
		ns.Circumstances.LastEviction = &figures.Eviction{QuotaBytes: c.evictedAt << 20}
		var definition config.Namespace
		definition.Storage.MaxBytes = c.quota << 20
		findings := (&Service{Definition: func(string) config.Namespace { return definition }}).Of(ns).Findings
		if len(findings) != 1 || findings[0].Code != c.code || !strings.Contains(fmt.Sprint(findings), c.says) {
			t.Errorf("%s: %+v", name, findings)
		}
	}
}
