package deploy

import (
	"slices"
	"strings"

	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/prometheus/client_golang/prometheus"
)

const (
	outcomeDeployed   = "deployed"
	outcomeRolledBack = "rolled_back"
	outcomeChecked    = "checked"
	outcomeRejected   = "rejected"
	outcomeLimited    = "rate_limited"
	outcomeFailed     = "failed"
)

var (
	versionDesc = prometheus.NewDesc("cocache_deployment_version",
		"Deployed version that this instance runs; 0 before the first deployment. Only the first "+
			"metrics.max-namespaces deployable namespaces have it.", []string{"cocache_namespace"}, nil)
	behindDesc = prometheus.NewDesc("cocache_deployments_behind",
		"Namespaces whose live version this instance does not run or cannot determine.", nil, nil)
)

type counters struct {
	attempts *prometheus.CounterVec
	restores prometheus.Counter
}

func newCounters() counters {
	c := counters{
		attempts: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "cocache_deployments_total",
			Help: "Deployment and rollback requests by outcome: deployed, rolled_back, checked, rejected, rate_limited or " +
				"failed."}, []string{"outcome"}),
		restores: prometheus.NewCounter(prometheus.CounterOpts{Name: "cocache_deployment_restores_total",
			Help: "Deployment records that this instance wrote back after Redis lost them."}),
	}
	for _, outcome := range []string{outcomeDeployed, outcomeRolledBack, outcomeChecked, outcomeRejected, outcomeLimited, outcomeFailed} {
		c.attempts.WithLabelValues(outcome)
	}
	return c
}

func (c counters) attempt(outcome string) { c.attempts.WithLabelValues(outcome).Inc() }

// SetMaxSeries sets how many namespaces report their version as a metric.
func (m *Manager) SetMaxSeries(n int) { m.maxSeries.Store(int64(n)) }

// Describe implements prometheus.Collector. The series depend on the configuration.
func (m *Manager) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector. A service without deployable namespaces has no series.
func (m *Manager) Collect(out chan<- prometheus.Metric) {
	followers := m.allFollowers()
	if len(followers) == 0 {
		return
	}
	m.counters.attempts.Collect(out)
	m.counters.restores.Collect(out)
	behind := 0
	slices.SortFunc(followers, func(a, b *Follower) int { return strings.Compare(a.name, b.name) })
	for i, f := range followers {
		running := f.runtime.Running()
		if s, _ := f.snapshot(); f.behind(s) || s.recordErr != nil || running.Err != nil {
			behind++
		}
		if int64(i) < m.maxSeries.Load() {
			out <- prometheus.MustNewConstMetric(versionDesc, prometheus.GaugeValue, float64(running.Version), nsname.Parse(f.name).String())
		}
	}
	out <- prometheus.MustNewConstMetric(behindDesc, prometheus.GaugeValue, float64(behind))
}
