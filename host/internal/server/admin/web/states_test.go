package web_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/cocache/cocache/host/health"
	"github.com/cocache/cocache/host/internal/api/problem"
	fleet "github.com/cocache/cocache/host/internal/diagnosis/fleetstats"
	"github.com/cocache/cocache/host/internal/fleet/roster"
	"github.com/cocache/cocache/host/internal/server/admin/web"
	"github.com/cocache/cocache/host/telemetry/figures"
	"github.com/cocache/cocache/tests/support/browsertest"
)

// stub serves the page with states that are hard to reach in a real fleet.
type stub struct {
	*httptest.Server
	diagnosing sync.RWMutex // delays the ranking while it is locked

	mu      sync.Mutex // guards what follows
	status  health.Status
	view    fleet.View
	chart   fleet.Chart
	loader  health.LoaderState
	site    health.NamespaceState
	memory  json.RawMessage
	ranking json.RawMessage
	report  json.RawMessage // the diagnosis of site
	away    bool            // connections end without a response
}

func newStub(t *testing.T) *stub {
	s := &stub{status: health.Status{Readiness: health.Readiness{Status: health.Ready}}, view: fleet.View{Instance: "host/a", Namespaces: []fleet.Namespace{}}}
	s.chart = fleet.Chart{Start: time.Now().Add(-time.Hour), Minutes: make([]fleet.Point, 60), Deployments: []fleet.Mark{}}
	s.memory = json.RawMessage(`{"namespaces": {}}`)
	s.ranking = ranked()
	s.report = json.RawMessage(`{"findings": []}`)
	mux := http.NewServeMux()
	mux.Handle("/", web.Handler())
	for path, body := range map[string]any{"status": &s.status, "fleet": &s.view, "fleet/history": &s.chart,
		"routes":    json.RawMessage(`{"routes": [{"path": "/a", "namespace": "shop/a"}], "omittedTenants": 99500}`),
		"diagnosis": &s.ranking, "namespaces/site/diagnosis": &s.report,
		"namespaces/site": &s.site, "namespaces/site/loader": &s.loader, "memory": &s.memory} {
		mux.HandleFunc("GET /admin/v1/"+path, func(w http.ResponseWriter, _ *http.Request) {
			if path == "diagnosis" {
				s.diagnosing.RLock()
				defer s.diagnosing.RUnlock()
			}
			s.change(func() {
				if s.away {
					panic(http.ErrAbortHandler)
				}
				_ = json.NewEncoder(w).Encode(body)
			})
		})
	}
	s.Server = httptest.NewServer(mux)
	t.Cleanup(s.Close)
	return s
}

func (s *stub) change(apply func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	apply()
}

func TestStates(t *testing.T) {
	t.Parallel()
	browser := browsertest.Start(t)
	for name, test := range map[string]func(*testing.T, context.Context){
		"figures": showFigures, "charts": showCharts, "periods": fitCharts, "slow diagnosis": awaitDiagnosis, "problems": showProblems, "lost connection": loseConnection, "many namespaces": listManyNamespaces,
		"errors that apply": quoteErrors, "omitted routes": omitRoutes,
		"ranking": followRanking, "service findings": mergeServiceFindings, "report": showReport, "tiles": fillRowsOfTiles,
	} {
		t.Run(name, func(t *testing.T) { test(t, browser) })
	}
}

func showFigures(t *testing.T, browser context.Context) {
	s := newStub(t)
	p := open(t, browser, s.URL)
	p.shows("#problems", "No findings")
	p.counts(".tile, #charts, #deployments, #namespaces, #regions", 0) // nothing empty is shown
	s.change(func() {
		s.view.Total = fleet.Traffic{Counts: figures.Counts{Reads: 100_000, MemoryHits: 90_000, RedisHits: 9_999, FailedReads: 1, Loads: 4, FailedLoads: 1},
			Requests: 100_000, FailedRequests: 1, ReadsPerSecond: 1666.7, LoadsPerSecond: 0.01, LoadLatency: &fleet.Percentiles{P50: 0.0004, P90: 0.0125, P99: 2.5}}
	})
	p.shows("#traffic", "Reads per second 1.67 k 0 writes", "Hit ratio 99.9% memory 90.0% · Redis 10.0%", "Failed requests 1 of 100 k",
		"Loads per second <0.1 25.0% failed", "Load latency, p99 2.50 s p50 400 µs · p90 12.5 ms")
	p.counts(".tile", 5)
	s.change(func() { // 37 reads and 3 other requests have failed, and those have caused 9 invalidations
		s.view.Total = fleet.Traffic{Counts: figures.Counts{Reads: 200, FailedReads: 37, Writes: 9, FailedWrites: 1, Passes: 203, Responses: figures.Responses{Successful: 163, ServerErrors: 40}},
			Requests: 203, FailedRequests: 40}
		s.view.Namespaces = []fleet.Namespace{{Description: fleet.Description{Name: "site"}, Traffic: s.view.Total}}
		s.site = health.NamespaceState{Type: "cache", NotCached: []health.NotCached{{Reason: "private", Meaning: "It is private.", Remedy: "Make it public."}},
			Figures: &figures.Figures{Passes: map[string]uint64{"private": 7}, Responses: map[string]uint64{"1xx": 0, "4xx": 2}, LimitedResponses: map[string]uint64{"limits.keys-per-second": 2}}}
	})
	p.shows("#traffic", "Hit ratio 0%", "Failed requests 40 of 203", "Failed writes 1 of 9", "Route responses 203 2xx 163 · 5xx 40", "Not cached 203")
	p.counts("#problems li", 0) // only the server judges the figures
	p.visit("#/namespaces/site", "site")
	p.shows("#not-cached", "7", "private", "It is private.", "Make it public.")
	p.shows("#responses", "By status 4xx 2", "Over a limit limits.keys-per-second 2")
	for engine, facts := range map[string]int{"js": 7, "http": 2, "sql": 1} {
		s.change(func() { s.site.Loader = &health.LoaderHealth{Engine: engine} })
		p.shows(".heading", engine+" loader")
		p.counts("#loader dt", facts)
	}
	s.change(func() {
		s.site.Loader = &health.LoaderHealth{Engine: "wasm"}
		s.loader.Restarts, s.loader.Crashes = 45, 42
	})
	p.shows("#loader", "Crashes 42 Other restarts 3")
}

func showCharts(t *testing.T, browser context.Context) {
	s := newStub(t)
	for i := range s.chart.Minutes {
		s.chart.Minutes[i] = fleet.Point{Reads: 6000, Hits: 5400}
		if i >= 45 {
			s.chart.Minutes[i] = fleet.Point{Reads: 3000, Hits: 1500, Failures: 30}
		}
	}
	deployed := s.chart.Start.Add(45 * time.Minute)
	s.chart.Deployments = []fleet.Mark{{Namespace: markup, Version: 7, Time: deployed}}
	s.view.Total = fleet.Traffic{ReadsPerSecond: 20, Counts: figures.Counts{Reads: 1200, MemoryHits: 900}}
	for name, at := range map[string]time.Time{markup: deployed, "new": time.Now(), "old": s.chart.Start.Add(-time.Minute)} {
		s.view.Namespaces = append(s.view.Namespaces, fleet.Namespace{Description: fleet.Description{Name: name, Deployment: &fleet.Deployment{Version: 7, Time: at}}})
	}
	p := open(t, browser, s.URL)
	p.shows("#charts", "Reads per second 20 to 100", "Hit ratio 50.0% to 90.0%", "Failures per minute 0 to 30", markup+" version 7", "new version 7")
	p.counts("#chart-failures .mark", 2)
	p.counts("#chart-failures .mark:nth-child(46)", 1)
	p.until(`document.querySelector("#chart-reads .mark").getBoundingClientRect().top >= document.querySelector("#chart-reads svg").getBoundingClientRect().bottom`)
	p.shows("#chart-failures .scale", "40 20 0")
	p.shows("#chart-hitRatio .scale", "100% 50% 0")
	p.counts(`#chart-failures .bar[height="75"]`, 15)
	p.isReadable()

	s.change(func() { s.chart.Minutes[59].Failures, s.chart.Truncated, s.chart.Incomplete = 60, true, true })
	p.counts(`#chart-failures .bar[height="50"]`, 14)
	p.shows("#charts", "may be too low", "Redis is unreachable")
}

func fitCharts(t *testing.T, browser context.Context) {
	s := newStub(t)
	for i := 52; i < 60; i++ {
		s.chart.Minutes[i] = fleet.Point{Reads: 6000, Hits: 5400}
	}
	for i := range 12 {
		change := fleet.Change{Kind: fleet.PlanChanged, Name: "basic", Time: s.chart.Start.Add(53*time.Minute + 30*time.Second)}
		s.chart.Changes = append(s.chart.Changes, fleet.ChangeMark{Namespace: fmt.Sprintf("team-%d/users", i), Change: change})
	}
	p := open(t, browser, s.URL)
	p.shows("#charts", "Last 8 minutes", "team-0/users and 11 others: plan basic changed at")
	p.counts("#chart-reads .bar", 9)
	p.counts(".marks a", 1)
	p.activate("5 min")
	p.counts("#chart-reads .bar", 6)
	p.counts(".mark, .marks", 0)
	p.activate("60 min")
	p.do(chromedp.Reload())
	p.counts("#chart-reads .bar", 61)
}

func awaitDiagnosis(t *testing.T, browser context.Context) {
	s := newStub(t)
	s.view.Namespaces = []fleet.Namespace{{Traffic: fleet.Traffic{Counts: figures.Counts{FailedLoads: 9}},
		Description: fleet.Description{Name: "site", LastError: &figures.Failure{At: time.Now(), Message: "no route"}}}}
	s.diagnosing.Lock()
	answer := sync.OnceFunc(s.diagnosing.Unlock)
	defer answer()
	p := open(t, browser, s.URL)
	p.shows("#problems", "Loading…")
	p.counts("#problems li", 0)
	answer()
	p.shows("#problems", "Recent site", "no route")
}

func showProblems(t *testing.T, browser context.Context) {
	s := newStub(t)
	s.status.Configuration = health.Configuration{Digest: "one", LastReload: &health.Reload{At: time.Now(),
		Errors: []problem.Fault{{File: "config.yaml", Line: 12, Column: 5, Path: "namespaces.users.ttl", Message: markup}}}}
	s.status.Replication = &health.Replication{Databases: []health.ReplicatedDatabase{{Database: "main", State: "streaming", Up: true},
		{Database: "billing", State: "failed", LagSeconds: 42, LagBytes: 3 << 20, Error: "table <b>x</b> does not exist"}}}
	s.status.Region = &health.Region{Name: "eu", Peers: []health.RegionPeer{{Name: "us", State: "following", Up: true, LagSeconds: 0.08},
		{Name: "asia", State: "failed", LagUnknown: true, Error: markup}, {Name: "sa", State: "standby", Up: true, LagSeconds: 95}},
		Home: "eu", Followers: []health.RegionFollower{{Name: "asia", State: "not-following", LagUnknown: true, Error: markup},
			{Name: "us", State: "following", LagSeconds: 0.5, ProblemCount: 3, Problems: []health.RegionProblem{{Kind: "differs", Name: "shop", Message: markup}}}}}
	s.view.Instances = []fleet.Instance{
		{Instance: roster.Instance{Host: "host", ID: "a", ConfigDigest: "one", Self: true}, Health: fleet.Health{Status: health.Ready}},
		{Instance: roster.Instance{Host: markup, ID: "b", ConfigDigest: "two"}, Health: fleet.Health{Status: health.Degraded, Reason: "<i>why</i>"}},
	}
	s.view.Namespaces = []fleet.Namespace{{Traffic: fleet.Traffic{OpenCircuits: 2, Counts: figures.Counts{Limited: 3}}, Description: fleet.Description{Name: markup,
		LastError: &figures.Failure{At: time.Now(), Message: markup}, Deployment: &fleet.Deployment{Version: 4, Time: time.Now(), Token: markup, Error: "host/b: no artifact"}}}}
	s.ranking = ranked(rank{markup, "error", "The loader cannot start: " + markup})
	p := open(t, browser, s.URL+"/#/?problems")
	p.shows("#problems", "config.yaml:12:5: namespaces.users.ttl: "+markup, "2 different configurations", "Degraded <i>why</i>", "table <b>x</b> does not exist",
		"The loader cannot start: "+markup,
		"Region asia", "the lag is unknown", "the lag is 1 min", "It is not copying tenants and deployments", "3 differences from the home region")
	p.shows("#instances", "two differs")
	p.isReadable()
	p.activate("Regions")
	p.shows("#regions", "us Up 80.0 ms following", "asia Down unknown failed "+markup, "sa Behind 1 min standby")
	p.shows("#home-region", "the home region eu")
	p.shows("#followers", "asia Not following unknown 0 "+markup, "us Up 500 ms 3")
	p.shows("#differences", "us differs shop "+markup, "2 further differences")
	p.shows("#databases", "main Up 0 s 0 B streaming", "billing Down 42.0 s 3.00 MiB failed")
	p.isReadable()
}

func quoteErrors(t *testing.T, browser context.Context) {
	s := newStub(t)
	s.view.Namespaces = []fleet.Namespace{{Description: fleet.Description{Name: "site",
		LastError: &figures.Failure{At: time.Now().Add(-7 * time.Minute), Message: "no route to the origin"}}}}
	p := open(t, browser, s.URL)
	p.shows("#problems", "No findings", "Loads failed earlier in 1 namespace")
	p.counts("#problems li", 0)
	s.change(func() { s.ranking = ranked(rank{"site", "error", "3 requests over a limit"}) })
	p.shows("#problems", "3 requests over a limit")
	p.counts("#problems code, #problems time", 0)
	s.change(func() { s.view.Namespaces[0].Traffic.FailedLoads = 1 })
	p.shows("#problems", "3 requests over a limit", "no route to the origin")
	p.counts("#problems li", 1)
}

func omitRoutes(t *testing.T, browser context.Context) {
	p := open(t, browser, newStub(t).URL+"/#/routes")
	p.shows("#routes", "/a shop/a")
	p.shows("#omitted", "the routes of 99,500 more tenants")
	p.isReadable()
}

func loseConnection(t *testing.T, browser context.Context) {
	s := newStub(t)
	p := open(t, browser, s.URL)
	p.shows(".connection", "Ready")
	s.change(func() { s.away = true })
	p.shows(".connection", "No connection")
	p.shows("#warnings", "This instance does not answer", "The figures are from")
	s.change(func() { s.away = false })
	p.counts(".banner", 0)
}

func listManyNamespaces(t *testing.T, browser context.Context) {
	s := newStub(t)
	for i := range 1000 {
		s.view.Namespaces = append(s.view.Namespaces, fleet.Namespace{Description: fleet.Description{Name: fmt.Sprintf("ns-%03d", i)}, Traffic: fleet.Traffic{ReadsPerSecond: float64(i)}})
	}
	s.view.Namespaces[7].Traffic.FailedRequests = 1
	p := open(t, browser, s.URL+"/#/namespaces")
	const first = "#namespaces tbody tr"
	p.shows(first, "ns-999")
	p.counts(first, 50)

	p.do(chromedp.Focus(chromedp.CSS(first + " a")))
	s.change(func() { s.view.Namespaces[999].Traffic.ReadsPerSecond = 0.5 })
	p.shows(first, "ns-999 0.5") // a row does not move away from the focus

	p.activate("Next")
	p.shows(".pager", "page 2 of 20")
	p.until(`history.state?.scroll > 100`)
	p.do(chromedp.Reload())
	p.shows(".pager", "page 2 of 20")
	p.until(`scrollY > 100`)

	if _, err := chromedp.Call(p.ctx, input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: input.DispatchKeyEventTypeKeyDown, Key: "/", Text: "/"}); err != nil {
		t.Fatal(err)
	}
	p.do(chromedp.KeyEvent("s-00"))
	p.counts(first, 10)
	p.do(chromedp.KeyEvent(kb.Tab + kb.Tab + kb.Enter)) // past the checkbox, to the heading of the names
	p.shows(first, "ns-000")
	p.do(chromedp.Click(chromedp.CSS("input[type=checkbox]")), chromedp.Reload())
	p.counts(first, 1)
	p.shows(first, "ns-007")
}
