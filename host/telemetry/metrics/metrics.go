// Package metrics is what a process tells Prometheus.
//
// Labels are names from the configuration and words of fixed lists, never keys, paths or
// error texts, so the number of series does not grow with use. Of many namespaces the
// busiest keep their name, and the rest are added up as _other. What a namespace has
// counted comes from package figures, and stays when a reload replaces it.
//
// This is the main package of the folder telemetry, which has logs, traces, statistics and metrics. The folder may
// import host/internal/api, and the folders before that in docs/internals/architecture.md.
package metrics

import (
	"net/http"
	"runtime"
	"strconv"
	"sync"
	"time"

	"github.com/cocache/cocache/host/telemetry/figures"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"
)

// Metrics are the process's series. They are safe for concurrent use, and outlive every
// reload.
type Metrics struct {
	registry  *prometheus.Registry
	shared    *prometheus.Registry // of it what does not count all namespaces together
	spaces    *spaces
	requests  *prometheus.CounterVec
	took      *prometheus.HistogramVec
	commands  *prometheus.CounterVec
	refused   *prometheus.CounterVec
	scripts   *prometheus.HistogramVec
	faults    *prometheus.CounterVec
	failovers *prometheus.CounterVec

	answers  known[answer, answerSeries]
	outcomes known[[2]string, prometheus.Counter] // of commands

	// These create their series on first use.
	successfulGets func() prometheus.Counter
	fastReads      func() prometheus.Observer
}

// New makes the series of a process of that version.
func New(version string) *Metrics {
	counter := func(name, help string, labels ...string) *prometheus.CounterVec {
		return prometheus.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, labels)
	}
	timer := func(name, help string, buckets []time.Duration, label string) *prometheus.HistogramVec {
		return prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: name, Help: help, Buckets: seconds(buckets)}, []string{label})
	}
	m := &Metrics{
		registry: prometheus.NewRegistry(),
		shared:   prometheus.NewRegistry(),
		spaces:   &spaces{most: usuallyNamed, standings: map[string]*standing{}},
		requests: counter("cocache_http_requests_total",
			"HTTP requests by operation and status. Requests to the proxy listener are route, and unknown ones are "+
				"other.", "operation", "status"),
		took: timer("cocache_http_request_duration_seconds", "HTTP request duration by operation.", figures.ReadBounds, "operation"),
		commands: counter("cocache_resp_commands_total",
			"Commands received on the RESP listener, by command and outcome. Unknown commands are other.", "command", "outcome"),
		refused: counter("cocache_auth_failures_total", "Requests rejected because the token was missing, invalid or lacked permission.", "listener"),
		scripts: timer("cocache_redis_script_duration_seconds",
			"Round-trip time of Redis scripts. glance is the plain read that needs no lease.", scriptBounds, "script"),
		faults:    counter("cocache_redis_errors_total", "Failed Redis commands by cause.", "kind"),
		failovers: counter("cocache_redis_failovers_total", "Times that Redis may have lost writes, by what was done: repeat or sweep.", "action"),
	}
	m.failovers.WithLabelValues("repeat")
	m.failovers.WithLabelValues("sweep")
	m.successfulGets = sync.OnceValue(func() prometheus.Counter { return m.commands.WithLabelValues("get", "ok") })
	m.fastReads = sync.OnceValue(func() prometheus.Observer { return m.scripts.WithLabelValues("glance") })
	for _, listener := range []string{"http", "resp", "admin"} {
		m.refused.WithLabelValues(listener)
	}
	for _, fault := range l1.Faults {
		m.faults.WithLabelValues(string(fault))
	}
	build := prometheus.NewGauge(prometheus.GaugeOpts{Name: "cocache_build_info", Help: "Always 1. The labels identify the build.",
		ConstLabels: prometheus.Labels{"version": version, "goversion": runtime.Version()}})
	build.Set(1)
	m.registry.MustRegister(m.spaces, m.requests, m.took, m.commands, m.refused, m.scripts, m.faults, m.failovers, build,
		collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	m.shared.MustRegister(m.spaces, build)
	return m
}

var scriptBounds = []time.Duration{100 * time.Microsecond, 250 * time.Microsecond, 500 * time.Microsecond, time.Millisecond,
	2500 * time.Microsecond, 5 * time.Millisecond, 25 * time.Millisecond, 100 * time.Millisecond, time.Second}

func seconds(bounds []time.Duration) []float64 {
	all := make([]float64, len(bounds))
	for i, bound := range bounds {
		all[i] = bound.Seconds()
	}
	return all
}

// Request counts one HTTP request; operation is a route's name.
func (m *Metrics) Request(operation string, status int, took time.Duration) {
	s := m.answers.of(answer{operation, status}, func() answerSeries {
		return answerSeries{m.requests.WithLabelValues(operation, strconv.Itoa(status)), m.took.WithLabelValues(operation)}
	})
	s.count.Inc()
	s.took.Observe(took.Seconds())
}

type answer struct {
	operation string
	status    int
}

type answerSeries struct {
	count prometheus.Counter
	took  prometheus.Observer
}

// known are series by their labels, of which there are few. The library checks and hashes
// labels anew each time, under a lock that all requests share.
type known[Labels comparable, Series any] struct{ all sync.Map }

func (k *known[Labels, Series]) of(labels Labels, find func() Series) Series {
	s, ok := k.all.Load(labels)
	if !ok {
		s, _ = k.all.LoadOrStore(labels, find())
	}
	return s.(Series)
}

// Command counts one command of the Redis protocol; both are words of fixed lists.
func (m *Metrics) Command(command, outcome string) {
	if command == "get" && outcome == "ok" { // the lookup below would cost as much as a pipelined hit in L2
		m.successfulGets().Inc()
		return
	}
	m.outcomes.of([2]string{command, outcome}, func() prometheus.Counter { return m.commands.WithLabelValues(command, outcome) }).Inc()
}

// AuthFailed counts a request that was refused for its token, or for want of one, on the
// listener http, resp or admin.
func (m *Metrics) AuthFailed(listener string) { m.refused.WithLabelValues(listener).Inc() }

// Script implements l1.Observer.
func (m *Metrics) Script(verb string, took time.Duration) {
	if verb == "glance" { // a batch has one for each key, and the lookup costs more than the rest
		m.fastReads().Observe(took.Seconds())
		return
	}
	m.scripts.WithLabelValues(verb).Observe(took.Seconds())
}

// Failed implements l1.Observer.
func (m *Metrics) Failed(fault l1.Fault) { m.faults.WithLabelValues(string(fault)).Inc() }

// Failover counts a possible loss of writes in Redis. Package l1 calls it on its Observer.
func (m *Metrics) Failover(swept bool) {
	action := "repeat"
	if swept {
		action = "sweep"
	}
	m.failovers.WithLabelValues(action).Inc()
}

// LogLines tells how many lines of the log were lost, which the log itself may not get to say.
func (m *Metrics) LogLines(dropped func() uint64) {
	m.registry.MustRegister(prometheus.NewCounterFunc(
		prometheus.CounterOpts{Name: "cocache_log_lines_dropped_total", Help: "Log lines that could not be written."},
		func() float64 { return float64(dropped()) }))
}

// Handler answers scrapes. sees says which namespaces exist for who asks; nil: all. Who does
// not see all of them is not told what the process does as a whole either: less one's own,
// that is what the others do.
func (m *Metrics) Handler(sees func(namespace string) bool) http.Handler {
	var from prometheus.Gatherer = m.registry
	if sees != nil {
		from = prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
			families, err := m.shared.Gather()
			return visible(families, sees), err
		})
	}
	return promhttp.HandlerFor(from, promhttp.HandlerOpts{})
}

// visible leaves out what belongs to other namespaces.
func visible(families []*dto.MetricFamily, sees func(string) bool) []*dto.MetricFamily {
	var left []*dto.MetricFamily
	for _, family := range families {
		var seen []*dto.Metric
		for _, metric := range family.Metric {
			if name, ofOne := namespaceOf(metric); !ofOne || sees(name) {
				seen = append(seen, metric)
			}
		}
		if family.Metric = seen; len(seen) > 0 {
			left = append(left, family)
		}
	}
	return left
}

func namespaceOf(metric *dto.Metric) (name string, ofOne bool) {
	for _, label := range metric.Label {
		if label.GetName() == namespaceLabel {
			return label.GetValue(), true
		}
	}
	return "", false
}
