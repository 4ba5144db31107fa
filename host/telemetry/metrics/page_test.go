package metrics_test

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cocache/cocache/host/internal/instance/disk"
	"github.com/cocache/cocache/host/internal/instance/memory"
	"github.com/cocache/cocache/host/internal/region"
	"github.com/cocache/cocache/host/internal/region/mirror"
	"github.com/cocache/cocache/host/telemetry/figures"
	"github.com/cocache/cocache/host/telemetry/metrics"
	"github.com/cocache/cocache/internal/bodystore"
	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/runtime/l2"
	"github.com/cocache/cocache/runtime/regionlog"
	"github.com/cocache/cocache/tests/docs/manual"
	"go.yaml.in/yaml/v4"
)

const (
	pageIntro = "[Monitoring](monitoring.md#metrics) explains how to scrape these metrics. " +
		"In their names and labels, L2 is an instance's memory and L1 is Redis.\n"
	namespaceIntro = "\n## Namespaces\n\nThese metrics also have the label `cocache_namespace`.\n"
	healthIntro    = "\n## Health\n\nEvery token with the `observe` scope gets these metrics.\n"
	serviceIntro   = "\n## The whole service\n\nThese metrics need a token for all namespaces. " +
		"So do `go_*` and `process_*`, the standard metrics of the Go runtime and of the process.\n"
	alertsIntro = "\n## Alerts\n\nLoad these [rules](../../examples/deploy/alerts.yaml) into Prometheus. " +
		"They expect a scrape job named `cocache`, and treat each job as one fleet.\n" +
		"If one Prometheus scrapes several regions or environments, give each its own job, such as `cocache-eu`. " +
		"The Helm chart does that.\n"
)

var (
	family     = regexp.MustCompile(`# HELP (cocache_\w+) (.*)\n# TYPE \w+ (\w+)\n(.*)`) // ends with the first series
	labelName  = regexp.MustCompile(`(\w+)="`)
	metricName = regexp.MustCompile(`cocache_\w+`)
	// A summary's placeholder names a label or the value.
	placeholder = regexp.MustCompile(`\{\{[^$]*\$(?:labels\.)?(?:cocache_)?(\w+).*?\}\}`)
)

func TestPageMetrics(t *testing.T) {
	m := withEveryMetric(t)
	all, _ := scrape(t, m, nil)
	restricted, _ := scrape(t, m, func(string) bool { return true })

	rows := map[string][][]string{} // by the introduction of their section
	for _, match := range family.FindAllStringSubmatch(all, -1) {
		name, help := match[1], match[2]
		kind, series := match[3], match[4]
		section := serviceIntro
		if strings.Contains(restricted, "# TYPE "+name+" ") {
			section = healthIntro
		}
		var labels []string
		for _, label := range labelName.FindAllStringSubmatch(series, -1) {
			if label[1] == "cocache_namespace" && section == healthIntro {
				section = namespaceIntro
			} else if label[1] != "le" {
				labels = append(labels, manual.Code(label[1]))
			}
		}
		row := []string{manual.Code(name), kind, strings.Join(labels, ", "), manual.Text(help)}
		rows[section] = append(rows[section], row)
	}
	page := pageIntro
	for _, section := range []string{namespaceIntro, healthIntro, serviceIntro} {
		page += section + manual.Table([]string{"Metric", "Type", "Labels", "Meaning"}, rows[section])
	}
	manual.Check(t, "metrics.md", "Metrics and alerts", page+alertsIntro+alertSections(t, all))
}

// alertSections describes the example alerts, which may use only the metrics of the exposition.
func alertSections(t *testing.T, exposition string) string {
	var file struct {
		Groups []struct {
			Rules []struct {
				Alert, Expr, For    string
				Labels, Annotations map[string]string
			}
		}
	}
	text, err := os.ReadFile("../../../examples/deploy/alerts.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal(text, &file); err != nil {
		t.Fatal(err)
	}
	var page strings.Builder
	known := metricName.FindAllString(exposition, -1)
	for _, group := range file.Groups {
		for _, rule := range group.Rules {
			for _, name := range metricName.FindAllString(rule.Expr, -1) {
				if !slices.Contains(known, name) {
					t.Errorf("%s uses %s, which the service does not export", rule.Alert, name)
				}
			}
			summary := placeholder.ReplaceAllString(rule.Annotations["summary"], "*$1*")
			advice, _, _ := strings.Cut(rule.Annotations["description"], " {{")
			fmt.Fprintf(&page, "\n### %s\n\n%s. %s\n\n```promql\n# severity: %s, for: %s\n%s\n```\n", rule.Alert, summary,
				manual.Text(advice), rule.Labels["severity"], cmp.Or(rule.For, "0m"), strings.TrimSpace(rule.Expr))
		}
	}
	return page.String()
}

// withEveryMetric returns metrics that have at least one series of each family.
func withEveryMetric(t *testing.T) *metrics.Metrics {
	f := one(t)
	f.Storage = &figures.Storage{Measured: true}
	f.RemoteLeases = map[string]uint64{"granted": 1}
	f.Misses = map[string]uint64{"new": 1}
	f.Passes = map[string]uint64{"private": 1}
	f.Responses = map[string]uint64{"4xx": 1}
	f.LimitedResponses = map[string]uint64{"rate-limit.per-second": 1}
	f.Loader.Reruns = map[string]uint64{"interrupted": 1}
	f.Loader.StandbyFallbacks = map[string]uint64{"lagging": 1}

	m := metrics.New("")
	m.Watch("n", func() figures.Figures { return f })
	m.State(func() metrics.State { return metrics.State{ConfigDigest: "0123456789ab"} })
	m.Request("get", 200, 0)
	m.Command("get", "ok")
	m.Script("read", 0)
	m.Register(deployments(t))
	m.Register(tenantManager(t))
	m.Register(memory.BudgetMetrics(l2.NewBudget(1), buffers.New(1).Usage))
	m.Register(memory.WatchBuffers(buffers.New(1), slog.Default()))
	registerIncidentMetrics(m)
	m.Register(diskWithAFile(t))
	m.Replication(func() []metrics.Replication { return []metrics.Replication{{Database: "main"}} })
	m.Register(region.Metrics(func() (regionlog.LogStats, []region.PeerStatus) {
		return regionlog.LogStats{}, []region.PeerStatus{{Name: "us"}}
	}))
	m.Register(mirror.Metrics(func(context.Context) []mirror.Follower { return []mirror.Follower{{Name: "us"}} }))
	m.LogLines(func() uint64 { return 0 })
	return m
}

func diskWithAFile(t *testing.T) disk.Disk {
	store := bodystore.Open(bodystore.Options{Dir: t.TempDir(), MaxBytes: bodystore.MinBytes})
	t.Cleanup(func() { _ = store.Close() })
	body := store.Namespace("shop", "files").Parts(bodystore.NewID("/"))
	defer body.Close()
	if err := body.Put(0, []byte("part"), false); err != nil {
		t.Fatal(err)
	}
	return disk.Disk{Store: store}
}
