package deploy_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	_ "github.com/cocache/cocache/host" // a change to the service must invalidate cached test results
	"github.com/cocache/cocache/tests/pgtest"
	"github.com/cocache/cocache/tests/prereq"
	"github.com/cocache/cocache/tests/redistest"
	"github.com/cocache/cocache/tests/servicetest"
)

func promtool(t *testing.T, args ...string) {
	t.Helper()
	servicetest.Shell{}.Run(t, prereq.Program(t, "promtool", "install the package prometheus"), args...)
}

func TestAlertRules(t *testing.T) {
	promtool(t, "check", "rules", examples+"alerts.yaml")
	promtool(t, "test", "rules", "testdata/alerts_test.yaml")
}

// TestDashboardQueries has promtool parse each query as a recording rule.
func TestDashboardQueries(t *testing.T) {
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	if err := json.Unmarshal([]byte(servicetest.ReadFile(t, examples+"dashboard.json")), &dashboard); err != nil || len(dashboard.Panels) == 0 {
		t.Fatalf("%d panels: %v", len(dashboard.Panels), err)
	}
	variables := strings.NewReplacer("$__rate_interval", "1m", "$instance", ".+", "$namespace", ".+")
	rules := "groups:\n- name: dashboard\n  rules:\n"
	for i, panel := range dashboard.Panels {
		for j, target := range panel.Targets {
			rules += fmt.Sprintf("  - { record: panel_%d_%d, expr: %q }\n", i, j, variables.Replace(target.Expr))
		}
	}
	promtool(t, "check", "rules", servicetest.WriteFile(t, t.TempDir(), "rules.yaml", rules))
}

var (
	selector = regexp.MustCompile(`\b(cocache_\w+)(?:\{(.*?)\})?`)
	matcher  = regexp.MustCompile(`(\w+)=~?\\?"([\w|-]+)`) // literal values only, not dashboard variables
)

// TestNamedMetricsExist looks up every metric and label value that the rules and the dashboard select.
func TestNamedMetricsExist(t *testing.T) {
	exposition := scrapeExample(t)
	for _, file := range []string{"alerts.yaml", "dashboard.json"} {
		checkGroupings(t, file, exposition)
		selectors := selector.FindAllStringSubmatch(servicetest.ReadFile(t, examples+file), -1)
		if len(selectors) == 0 {
			t.Errorf("%s names no metric", file)
		}
		for _, s := range selectors {
			name := s[1]
			series := strings.Join(regexp.MustCompile(`(?m)^`+name+`\b.*`).FindAllString(exposition, -1), "\n")
			if series == "" && name != "cocache_namespace" { // a label
				t.Errorf("%s: there is no metric %s", file, name)
			}
			for _, m := range matcher.FindAllStringSubmatch(s[2], -1) {
				for value := range strings.SplitSeq(m[2], "|") {
					if label := fmt.Sprintf("%s=%q", m[1], value); !strings.Contains(series, label) {
						t.Errorf("%s: %s has no series with %s", file, name, label)
					}
				}
			}
		}
	}
}

var grouping = regexp.MustCompile(`by \(([\w, ]+)\) \([a-z(]*(cocache_\w+)`)

// checkGroupings looks up the labels that queries group by. Prometheus adds job and instance.
func checkGroupings(t *testing.T, file, exposition string) {
	for _, g := range grouping.FindAllStringSubmatch(servicetest.ReadFile(t, examples+file), -1) {
		for label := range strings.SplitSeq(g[1], ", ") {
			if label != "job" && label != "instance" && !regexp.MustCompile(`(?m)^`+g[2]+`\{(.*,)?`+label+`=`).MatchString(exposition) {
				t.Errorf("%s: %s has no label %s", file, g[2], label)
			}
		}
	}
}

// scrapeExample serves config.yaml on loopback, reads one key, sends one request through a route, and returns /metrics.
func scrapeExample(t *testing.T) string {
	redis, binary := redistest.Start(t), servicetest.Build(t)
	origin := httptest.NewServer(http.NotFoundHandler()) // the series of routes exist only with one
	t.Cleanup(origin.Close)
	local := strings.NewReplacer("0.0.0.0:8080", "${HTTP}", "0.0.0.0:9090", "${ADMIN}", "delay: 5s", "delay: 0s",
		"\nlisten:\n", "\nlisten:\n  proxy: { address: '${PROXY}' }\n",
		"\nnamespaces:\n", "\nroutes: [{ path: /, namespace: site }]\nnamespaces:\n  site: { loader: { http: { origin: '"+origin.URL+"' } } }\n")
	pg := pgtest.Start(t, "wal_level=logical") // the replication series exist only with a database
	pg.Exec(t, "create publication p")
	database := fmt.Sprintf("databases: { main: { url: %q, replication: { publication: p, slot: s } } }\n", pg.URL)
	peer := servicetest.Shell{}.Serve(t, binary, servicetest.WriteFile(t, t.TempDir(), "peer.yaml", // and the region series with a peer
		`{ version: 1, listen: { http: { address: "${HTTP}" } }, auth: { anonymous: true }, region: { name: us }, namespaces: { greetings: {} } }`))
	region := fmt.Sprintf("deploy: { key: the-key-of-both-regions, dir: %q }\nregion: { name: eu, home: eu, peers: { us: { url: %q, token: unused } } }\n", t.TempDir(), "http://"+peer.HTTP)
	config := servicetest.WriteFile(t, t.TempDir(), "config.yaml", local.Replace(servicetest.ReadFile(t, examples+"config.yaml"))+database+region)
	service := servicetest.Shell{Env: append([]string{"REDIS_ADDRESS=" + redis.Addr}, tokenDigests...)}.Serve(t, binary, config)

	servicetest.Shell{Env: []string{"COCACHE_ADMIN=" + service.Admin}}.Run(t, binary, "healthcheck") // as in the Dockerfile
	if r := servicetest.Do(t, service.HTTP, "GET /v1/namespaces/greetings/keys/world", "", "Authorization: Bearer app"); r.Body != `"Hello, world"` {
		t.Fatalf("read = %d %s", r.Status, r.Body)
	}
	servicetest.Do(t, service.Proxy, "GET /", "")
	return servicetest.Do(t, service.Admin, "GET /metrics", "", "Authorization: Bearer monitoring").Body
}
