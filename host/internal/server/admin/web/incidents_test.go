package web_test

import (
	"context"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cocache/cocache/tests/support/browsertest"
	"github.com/cocache/cocache/tests/support/redistest"
	"github.com/cocache/cocache/tests/support/servicetest"
)

var screenshots = flag.String("screenshots", "", "the directory for a picture of each incident")

// stage is two instances that share a Redis.
type stage struct {
	binary, origin, slowOrigin string
	browser                    context.Context
	instances                  []*servicetest.Process

	ctx     context.Context // ends the traffic
	traffic sync.WaitGroup
}

func newStage(t *testing.T, binary string, browser context.Context, redisArgs ...string) *stage {
	serve := func(delay time.Duration) string {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			time.Sleep(delay)
			w.Header().Set("Cache-Control", "max-age=3600")
			size := 100
			if strings.HasPrefix(r.URL.Path, "/large") {
				size = 50 << 10
			}
			_, _ = w.Write([]byte(strings.Repeat("x", size)))
		}))
		t.Cleanup(server.Close)
		return server.URL
	}
	s := &stage{binary: binary, browser: browser, origin: serve(0), slowOrigin: serve(1200 * time.Millisecond), ctx: t.Context()}
	redis := redistest.Start(t, redisArgs...)
	redis.Do(t, append([]string{"ACL", "SETUSER", "cocache", "on", ">password"}, redistest.Rights(t, "../../../../../docs/reference/redis.md")...)...)
	for range 2 {
		dir := t.TempDir()
		shell := servicetest.Shell{Dir: dir, Env: []string{
			"REDIS=" + redis.Addr, "STATE=" + t.TempDir(), "ORIGIN=" + s.origin, "SLOW_ORIGIN=" + s.slowOrigin, "XDG_CACHE_HOME=" + dir,
			"OPERATOR_DIGEST=" + digest("operator"), "IMPORTER_DIGEST=" + digest("importer"), "OBSERVER_DIGEST=" + digest("observer"),
		}}
		config := servicetest.WriteFile(t, dir, "config.yaml", servicetest.ReadFile(t, "testdata/incidents.yaml"))
		s.instances = append(s.instances, shell.Start(t, binary, config))
	}
	t.Cleanup(s.traffic.Wait)
	return s
}

// repeat calls send at a rate until the test ends, each time with one of the instances.
func (s *stage) repeat(perSecond int, send func(in *servicetest.Process, dice *rand.Rand, n int)) {
	s.traffic.Go(func() {
		dice, ticker := rand.New(rand.NewPCG(1, 2)), time.NewTicker(time.Second/time.Duration(perSecond))
		defer ticker.Stop()
		for n := 0; s.ctx.Err() == nil; n++ {
			send(s.instances[dice.IntN(len(s.instances))], dice, n)
			<-ticker.C
		}
	})
}

var keepAlive = &http.Transport{MaxIdleConnsPerHost: 32}

// try ignores the outcome, which the diagnosis is meant to report.
func try(address, request, body string, headers ...string) {
	_, _ = servicetest.TryOn(keepAlive, address, request, body, headers...)
}

func (s *stage) readKeys(namespace string, perSecond int, key func(dice *rand.Rand, n int) int) {
	s.repeat(perSecond, func(in *servicetest.Process, dice *rand.Rand, n int) {
		try(in.HTTP, fmt.Sprintf("GET /v1/namespaces/%s/keys/%d", url.PathEscape(namespace), key(dice, n)), "", "Authorization: Bearer operator")
	})
}

func zipf(dice *rand.Rand, keys uint64) uint64 { return rand.NewZipf(dice, 1.3, 1, keys).Uint64() }

// addTenant returns the tenant's own token.
func (s *stage) addTenant(t *testing.T, name, definition string) string {
	admin := s.instances[0].Admin
	send(t, admin, "PUT /admin/v1/tenants/"+name, definition, "Content-Type: application/yaml")
	issued := send(t, admin, "POST /admin/v1/tenants/"+name+"/tokens", `{"name": "owner", "scopes": ["admin", "read"]}`)
	return servicetest.Decode[struct{ Token string }](t, issued).Token
}

type finding struct {
	Code, Summary     string
	Evidence          []string
	PredictedHitRatio float64
}

type diagnosis struct {
	HitRatio float64
	Findings []finding
}

// diagnose runs the command against the admin listener of the second instance.
func (s *stage) diagnose(t *testing.T, token string, args ...string) string {
	shell := servicetest.Shell{Env: []string{"COCACHE_ADMIN=" + s.instances[1].Admin, "COCACHE_ADMIN_TOKEN=" + token}}
	return shell.Run(t, s.binary, append([]string{"diagnose"}, args...)...)
}

func (s *stage) report(t *testing.T, namespace string) diagnosis {
	path := "GET /admin/v1/diagnosis"
	if namespace != "" {
		path = "GET /admin/v1/namespaces/" + url.PathEscape(namespace) + "/diagnosis"
	}
	return servicetest.Decode[diagnosis](t, send(t, s.instances[1].Admin, path, ""))
}

// await waits until the first finding has the code, and checks that the command and the page show the texts.
func (s *stage) await(t *testing.T, namespace, code string, texts ...string) {
	var printed string
	defer func() { t.Log(printed) }()
	servicetest.Eventually(t, fmt.Sprintf("the first finding is %s, and the command prints %q", code, texts), func() bool {
		time.Sleep(500 * time.Millisecond)
		if findings := s.report(t, namespace).Findings; len(findings) == 0 || findings[0].Code != code {
			printed = fmt.Sprint(findings)
			return false
		}
		printed = s.diagnose(t, "operator", strings.Fields(namespace)...)
		return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(printed, text) })
	})
	fragment, shown := "#/", 1 // the overview has only summaries
	if namespace != "" {
		shown = len(texts)
		fragment = "#/namespaces/" + url.PathEscape(namespace)
	}
	p := open(t, s.browser, "http://"+s.instances[0].Admin+"/"+fragment)
	p.size(1440, 1300)
	p.enter("#token", "operator")
	p.shows("#problems", texts[:shown]...)
	p.counts("main b", 0)
	saveScreenshot(t, code, p.picture)
}

func saveScreenshot(t *testing.T, name string, picture func() []byte) {
	if *screenshots != "" {
		if err := os.WriteFile(filepath.Join(*screenshots, name+".png"), picture(), 0o644); err != nil {
			t.Error(err)
		}
	}
}

// checkPrediction compares a prediction with the hit ratio of a twin that has the recommended setting.
func (s *stage) checkPrediction(t *testing.T, namespace string) {
	var predicted, actual float64
	defer func() { t.Logf("predicted %.2f, measured %.2f", predicted, actual) }()
	servicetest.Eventually(t, "the prediction is within 10 points", func() bool {
		time.Sleep(200 * time.Millisecond)
		predicted, actual = s.report(t, namespace).Findings[0].PredictedHitRatio, s.report(t, namespace+"-fixed").HitRatio
		return math.Abs(predicted-actual) <= 0.1
	})
}

func TestIncidents(t *testing.T) {
	if testing.Short() {
		t.Skip("builds and starts the service")
	}
	binary, chromium := servicetest.Build(t), browsertest.Start(t)
	t.Run("traffic", func(t *testing.T) {
		t.Parallel()
		stageTraffic(t, newStage(t, binary, chromium))
	})
	t.Run("evicting Redis", func(t *testing.T) {
		t.Parallel()
		s := newStage(t, binary, chromium, "--maxmemory", "8mb", "--maxmemory-policy", "volatile-lru")
		s.repeat(100, func(in *servicetest.Process, dice *rand.Rand, _ int) {
			try(in.Proxy, fmt.Sprint("GET /large/", dice.IntN(300)), "")
		})
		s.await(t, "large", "evictions", "that Redis has evicted", "of 8.0 MiB", "maxmemory")
	})
	t.Run("tenant that fills Redis", func(t *testing.T) {
		t.Parallel()
		stageFullRedis(t, newStage(t, binary, chromium, "--maxmemory", "32mb", "--maxmemory-policy", "noeviction"))
	})
}

func stageTraffic(t *testing.T, s *stage) {
	for _, twin := range []string{"", "-fixed"} {
		s.repeat(40, func(in *servicetest.Process, dice *rand.Rand, n int) {
			try(in.Proxy, fmt.Sprintf("GET /busted%s/item?id=%d&_t=%d&otp=hunter2", twin, zipf(dice, 200), n), "")
		})
	}
	s.repeat(40, func(in *servicetest.Process, dice *rand.Rand, n int) {
		try(in.Proxy, fmt.Sprint("GET /cookies/", zipf(dice, 200)), "", fmt.Sprint("Cookie: _ga=GA1.1.", n))
	})
	s.readKeys("brief", 20, func(_ *rand.Rand, n int) int { return n % 20 })
	s.repeat(100, func(in *servicetest.Process, dice *rand.Rand, _ int) {
		try(in.Proxy, fmt.Sprint("GET /healthy/item?id=", zipf(dice, 10_000)), "")
	})
	s.readKeys("tagged", 40, func(dice *rand.Rand, _ int) int { return dice.IntN(30) })
	s.repeat(1, func(in *servicetest.Process, _ *rand.Rand, _ int) {
		try(in.HTTP, "DELETE /v1/namespaces/tagged/tags/"+url.PathEscape("<b>catalog</b>"), "", "Authorization: Bearer importer")
	})
	s.readKeys("two-origins", 1, func(_ *rand.Rand, n int) int { return n })
	broken := time.Now().Add(15 * time.Second) // a definition is tried when it is stored
	token := s.addTenant(t, "shop", fmt.Sprintf(`{plan: basic, namespaces: {users: {loader: {js: {inline: `+
		`"if (Date.now() > %d) throw new Error('the license has expired'); export const load = () => 1"}}}}}`, broken.UnixMilli()))
	time.Sleep(time.Until(broken))
	s.readKeys("shop/users", 5, func(_ *rand.Rand, n int) int { return n })

	for _, incident := range []struct {
		namespace, code string
		texts           []string
	}{
		{"shop/users", "loader-cannot-start", []string{"The loader cannot start", "the license has expired"}},
		{"two-origins", "origin-slow", []string{"The origin " + s.slowOrigin + " is slow"}},
		{"busted", "query-parameter", []string{`differ only in the query parameter "_t"`, "With [_t] in the route's query.ignore, the hit ratio would be about"}},
		{"cookies", "cookies", []string{`include "_ga"`, "add [_ga] to the route's cookies.ignore"}},
		{"tagged", "tag-invalidations", []string{`The tag "<b>catalog</b>" causes`, "It is invalidated ", "come from token importer"}},
		{"brief", "ttl-too-short", []string{"of reads miss expired keys", "ttl = 300ms"}},
	} {
		t.Run(incident.code, func(t *testing.T) { s.await(t, incident.namespace, incident.code, incident.texts...) })
	}
	t.Run("prediction", func(t *testing.T) { s.checkPrediction(t, "busted") })
	t.Run("healthy", func(t *testing.T) {
		if got := s.diagnose(t, "operator", "healthy"); !strings.Contains(got, "No findings.") || !strings.Contains(got, "/healthy/item?id=0\n") {
			t.Error(got)
		}
	})
	t.Run("ranking", func(t *testing.T) {
		got := s.diagnose(t, "operator")
		if !strings.HasPrefix(got, "shop/users: ") || strings.Contains(got, "Tenant shop: ") || strings.Contains(got, "healthy") {
			t.Error(got)
		}
		p := open(t, s.browser, "http://"+s.instances[0].Admin+"/")
		p.size(1360, 900)
		p.enter("#token", "operator")
		p.shows("#problems", "The loader cannot start", "is slow")
		saveScreenshot(t, "overview", p.picture)
	})
	t.Run("metric", func(t *testing.T) {
		metrics := send(t, s.instances[0].Admin, "GET /metrics", "")
		if servicetest.Sum(t, metrics, `cocache_misses_total{cause="invalidated",cocache_namespace="tagged"}`) == 0 || strings.Contains(metrics, "catalog") {
			t.Error("the metrics lack the misses of the tag, or have its name")
		}
	})
	t.Run("keys are users' data", func(t *testing.T) { checkAccessToKeys(t, s, token) })
}

func checkAccessToKeys(t *testing.T, s *stage, tenantToken string) {
	if got := s.diagnose(t, "operator", "busted", "--json"); !strings.Contains(got, "/busted/item?id=") || strings.Contains(got, "hunter2") {
		t.Errorf("the operator sees no keys, or a credential: %s", got)
	}
	for _, namespace := range []string{"", "busted", "cookies", "tagged"} {
		got := s.diagnose(t, "observer", append(strings.Fields(namespace), "--json")...)
		for _, hidden := range []string{"/item", `_t`, "_ga", "catalog"} {
			if strings.Contains(got, hidden) || !strings.Contains(got, "summary") {
				t.Errorf("a token that may not read sees %q, or no finding: %s", hidden, got)
			}
		}
	}
	own := servicetest.Shell{Env: []string{"COCACHE_ADDRESS=" + s.instances[0].HTTP, "COCACHE_TOKEN=" + tenantToken}}
	if got := own.Run(t, s.binary, "diagnose"); !strings.HasPrefix(got, "users: The loader cannot start") || strings.Contains(got, "busted") {
		t.Errorf("a tenant's ranking: %s", got)
	}
	if got := servicetest.Do(t, s.instances[0].HTTP, "GET /admin/v1/namespaces/busted/diagnosis", "", "Authorization: Bearer "+tenantToken); got.Status != http.StatusNotFound {
		t.Errorf("a tenant asks for another namespace: %d %s", got.Status, got.Body)
	}
}

func stageFullRedis(t *testing.T, s *stage) {
	const store = "{plan: basic, namespaces: {files: {type: store, codec: raw, storage: {max-bytes: 64MiB}}}}"
	s.addTenant(t, "archive", store)
	neighbor := s.addTenant(t, "blog", store)
	put := func(in *servicetest.Process, tenant string, n int) {
		try(in.HTTP, fmt.Sprintf("PUT /v1/namespaces/%s%%2Ffiles/keys/%d", tenant, n), strings.Repeat("x", 120<<10), "Authorization: Bearer operator")
	}
	s.repeat(100, func(in *servicetest.Process, _ *rand.Rand, n int) { put(in, "archive", n%400) })
	s.repeat(5, func(in *servicetest.Process, _ *rand.Rand, n int) { put(in, "blog", n%5) })
	s.await(t, "", "tenant-fills-redis", "The tenant archive stores", "of 32 MiB")
	servicetest.Eventually(t, "the other tenant's writes fail", func() bool {
		time.Sleep(200 * time.Millisecond)
		findings := s.report(t, "blog/files").Findings
		return len(findings) == 1 && findings[0].Code == "tenant-fills-redis" && strings.Contains(fmt.Sprint(findings[0].Evidence), "writes")
	})
	if got := s.diagnose(t, neighbor, "files"); strings.Contains(got, "archive") || strings.Contains(got, "MiB") || !strings.Contains(got, "fail") {
		t.Errorf("the other tenant is told: %s", got)
	}
}
