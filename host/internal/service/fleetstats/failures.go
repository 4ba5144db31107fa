package fleetstats

import (
	"cmp"
	"maps"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cocache/cocache/host/internal/nsname"
)

// maxFailingSeries limits the namespaces in FailureMetrics.
const maxFailingSeries = 20

// minRefusals keeps single ones from raising an alert.
const minRefusals = 3

var failedShareDesc = prometheus.NewDesc("cocache_failed_reads_ratio",
	"Share of a namespace's reads or route responses that failed on this instance in the last minute. It "+
		"names the 20 namespaces with the highest shares above 0, including those in _other.",
	[]string{"cocache_namespace"}, nil)

var refusedShareDesc = prometheus.NewDesc("cocache_origin_refusals_ratio",
	"Highest share of its requests that one of a namespace's origins answered with 401, 402, 403 or 429, on this "+
		"instance in the last minute. It names the 20 namespaces with the highest shares, from 3 refusals on.",
	[]string{"cocache_namespace"}, nil)

// FailureMetrics names the failing namespaces of this instance. The other metrics add up all but the
// busiest namespaces, and that sum hides a small one that fails completely.
func (m *Monitor) FailureMetrics() prometheus.Collector { return failureCollector{m} }

type failureCollector struct{ monitor *Monitor }

func (failureCollector) Describe(out chan<- *prometheus.Desc) {
	out <- failedShareDesc
	out <- refusedShareDesc
}

func (c failureCollector) Collect(out chan<- prometheus.Metric) {
	failed, refused := map[string]float64{}, map[string]float64{}
	for _, n := range c.monitor.measure(false).Namespaces {
		if n.Errors() > 0 {
			failed[nsname.Parse(n.Name).String()] = n.FailedShare()
		}
		for _, o := range n.Origins {
			if o.Refusals >= minRefusals {
				name := nsname.Parse(n.Name).String()
				refused[name] = max(refused[name], float64(o.Refusals)/float64(o.Requests()))
			}
		}
	}
	collectHighest(out, failedShareDesc, failed)
	collectHighest(out, refusedShareDesc, refused)
}

func collectHighest(out chan<- prometheus.Metric, desc *prometheus.Desc, shares map[string]float64) {
	names := slices.SortedFunc(maps.Keys(shares), func(a, b string) int {
		return cmp.Or(cmp.Compare(shares[b], shares[a]), cmp.Compare(a, b))
	})
	for _, name := range names[:min(len(names), maxFailingSeries)] {
		out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, shares[name], name)
	}
}
