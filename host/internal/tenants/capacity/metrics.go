package capacity

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"
)

var (
	usedDesc = prometheus.NewDesc("cocache_redis_memory_used_bytes",
		"Memory that Redis uses. In a cluster, that of the fullest primary. It is absent while unknown. Aggregate "+
			"it with max.", nil, nil)
	maxDesc = prometheus.NewDesc("cocache_redis_memory_max_bytes",
		"The maxmemory of the fullest primary of Redis, or 0 if it has no limit. It is absent while unknown. "+
			"Aggregate it with max.", nil, nil)

	evictedDesc = prometheus.NewDesc("cocache_redis_evicted_keys_total",
		"Keys that all primaries of Redis have evicted since this instance started. It is absent while unknown. "+
			"Aggregate it with max.", nil, nil)
	madeRoomDesc = prometheus.NewDesc("cocache_maxmemory_evicted_bytes_total",
		"Bytes of entries that could still be served, and that this instance has evicted from caches because Redis "+
			"was near its maxmemory.", nil, nil)
)

// Metrics reads Redis's memory at each scrape. It omits what is unknown.
func (m *Monitor) Metrics() prometheus.Collector { return collector{m} }

type collector struct{ monitor *Monitor }

func (collector) Describe(out chan<- *prometheus.Desc) {
	out <- usedDesc
	out <- maxDesc
	out <- evictedDesc
	out <- madeRoomDesc
}

func (c collector) Collect(out chan<- prometheus.Metric) {
	out <- prometheus.MustNewConstMetric(madeRoomDesc, prometheus.CounterValue, float64(c.monitor.evictedBytes.Load()))
	memory, known := c.monitor.Memory(context.Background()) // bounded by the command timeout
	if !known {
		return
	}
	out <- prometheus.MustNewConstMetric(usedDesc, prometheus.GaugeValue, float64(memory.UsedBytes))
	if !memory.MaxUnknown {
		out <- prometheus.MustNewConstMetric(maxDesc, prometheus.GaugeValue, float64(memory.MaxBytes))
	}
	if e := memory.Evictions; e != nil {
		out <- prometheus.MustNewConstMetric(evictedDesc, prometheus.CounterValue, float64(e.Total))
	}
}
