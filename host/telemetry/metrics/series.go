package metrics

import (
	"time"

	"github.com/cocache/cocache/host/telemetry/figures"
	"github.com/prometheus/client_golang/prometheus"
)

// namespaceLabel carries the namespace's name on every series of its own.
const namespaceLabel = "cocache_namespace"

func desc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, append([]string{namespaceLabel}, labels...), nil)
}

// The series of a namespace, whatever it is.
var (
	limitedDesc         = desc("cocache_rate_limited_total", "Requests rejected by the namespace's rate limit.")
	inflightLimitedDesc = desc("cocache_inflight_limited_total", "Requests rejected because the namespace reached limits.max-inflight-bytes.")
	responsesDesc       = desc("cocache_route_responses_total",
		"Responses of the namespace's routes by status class, from 1xx (upgrades) to 5xx, including cocache's own "+
			"errors. A body that the origin breaks off counts as 5xx. All classes appear with the first response.", "class")
	routeLimitedDesc = desc("cocache_route_limited_total",
		"Requests through a route that were rejected, by limit: rate-limit.per-second, a tenant's "+
			"limits.keys-per-second or limits.connections, or its share of max-connections. A limit appears once it "+
			"has been exceeded.", "limit")
)

// The series of a namespace that keeps something: which a join does not.
var (
	readsDesc = desc("cocache_reads_total",
		"Reads by outcome and source: l2 (memory), l1 (Redis), loader, stale or none.", "source", "outcome")
	readTimeDesc = desc("cocache_read_duration_seconds",
		"Read duration by source. Hits in memory are not timed. On a route to an http loader, each lookup is "+
			"timed, even if it finds that the URL is not cacheable.", "source")
	missesDesc = desc("cocache_misses_total",
		"Loads of keys that Redis had no usable entry for, by cause: new, expired, invalidated or evicted. Partly "+
			"estimated from a sample of the keys.", "cause")
	degradedDesc = desc("cocache_degraded_reads_total", "Reads that bypassed L1 (Redis), by reason.", "reason")
	expiredDesc  = desc("cocache_expired_reads_total",
		"Reads answered with an expired value, by reason: stale-while-revalidate, stale-if-error or soft-timeout. "+
			"They also count as reads with the source stale.", "reason")
	passesDesc = desc("cocache_passes_total",
		"Requests through a route whose responses came from the origin and were not cached, by reason. A reason "+
			"appears once it has occurred.", "reason")
	suppressedDesc = desc("cocache_loads_suppressed_total",
		"Loads that were not started because of earlier failures, by reason: backoff or circuit-open.", "reason")
	circuitDesc = desc("cocache_circuit_open", "1 while the namespace's circuit breaker is open on this instance.")
	loadsDesc   = desc("cocache_loads_total",
		"Loads by outcome: value, absent, retry, error, limit, timeout, rejected or canceled. An HTTP response "+
			"with a 5xx status is an error.", "outcome")
	loadTimeDesc = desc("cocache_load_duration_seconds", "Duration of loader calls.")
	leasesDesc   = desc("cocache_leases_total",
		"Leases, and waits for other instances' leases, by outcome: granted, waited, taken-over, timed-out, "+
			"released or reclaimed. A reclaimed lease replaces an unreadable entry.", "outcome")
	leaseTimeDesc = desc("cocache_lease_wait_seconds", "Time spent waiting for another instance's load.")
	remoteDesc    = desc("cocache_remote_leases_total",
		"Remote lease operations by outcome: granted, bypassed, filled, refused, released or invalid-ticket.", "outcome")
	fillsDesc = desc("cocache_fills_total",
		"Attempts to store a loaded value in L1 (Redis), by outcome: stored, refused or failed.", "outcome")
	writesDesc = desc("cocache_writes_total",
		"Writes by op, such as invalidate-tag or invalidate-prefix, and by outcome: applied, refused, not-sent or "+
			"unknown. Each retry of an invalidation counts.", "op", "outcome")
	refreshesDesc = desc("cocache_refreshes_total",
		"Background refreshes by outcome: loaded, failed, followed (another instance refreshed the entry) or gone "+
			"(the entry expired or was invalidated).", "outcome")
	resetsDesc = desc("cocache_resets_total",
		"Times that the namespace's memory was cleared because an invalidation may have been missed, by cause: "+
			"subscribed (a new subscription), heartbeat (its connection was lost or did not answer), frame (a message "+
			"asked for it or was unreadable), audit (a sequence number showed a lost message) or manual. The last is "+
			"an operator's request, an invalidation of the whole namespace as after a failover, or a possibly lost "+
			"message of a tenant's namespace with broadcast: sharded.", "cause")
	droppedDesc = desc("cocache_invalidations_dropped_total",
		"Queued invalidations that were lost at shutdown; other instances may serve the old value.")
	pendingDesc = desc("cocache_invalidations_pending",
		"Invalidations that are queued until Redis accepts them.")
	messagesDesc = desc("cocache_invalidations_total",
		"Invalidation messages between instances, by direction: sent or received.", "direction")
	inFlightDesc = desc("cocache_loads_in_flight", "Loader calls in progress.")
	queueDesc    = desc("cocache_load_queue_length", "Loads waiting for a concurrency slot.")
	waitersDesc  = desc("cocache_load_waiters",
		"Reads waiting for a load.")
	entriesDesc = desc("cocache_l2_entries", "Entries in L2 (the in-process cache).")
	bytesDesc   = desc("cocache_l2_bytes", "Bytes of keys and values in L2.")
	renewedDesc = desc("cocache_l2_renewals_total", "Entries that stayed in L2 beyond local.max-age, because they were in use and unchanged in Redis.")
	evictedDesc = desc("cocache_l2_evictions_total", "Entries evicted from L2 to stay within its limits.")
)

// The series of a loader.
var (
	limitHitsDesc = desc("cocache_loader_limit_hits_total", "Loads and loader HTTP requests that exceeded a limit, by limit name.", "limit")
	instancesDesc = desc("cocache_loader_instances",
		"The loader's JS workers, Wasm instances or plug-in processes, idle or busy. A shared JS worker counts "+
			"for each of its namespaces.")
	memoryDesc = desc("cocache_loader_memory_bytes",
		"Memory used by the loader's instances. For a process, this is its resident memory. The namespaces of a "+
			"shared JS worker are charged equal parts.")
	restartsDesc = desc("cocache_loader_restarts_total",
		"Loader instances that crashed or were terminated early. The failure of a shared JS worker counts for no "+
			"namespace.")
	standbyDesc   = desc("cocache_standby_queries_total", "SQL queries that a database's standby answered.")
	fallbacksDesc = desc("cocache_standby_fallbacks_total", "SQL queries that went to the primary instead of the standby.", "reason")
	rerunsDesc    = desc("cocache_loader_reruns_total",
		"Calls of scripts and modules that were run again, by cause: moved (the call had to leave a shared "+
			"worker), interrupted (another call stopped the worker), or the name of a limit that concurrent calls or "+
			"the state of earlier ones exceeded.", "cause")
	fetchesDesc = desc("cocache_loader_fetches_total",
		"HTTP requests to origins, by outcome: ok, error or denied. For the http loader, a 5xx or a body that "+
			"breaks off is an error. Any response to a loader's own code is ok.", "outcome")
	secondsDesc = desc("cocache_loader_seconds_total", "Wall-clock time spent in loader calls.")
	cpuDesc     = desc("cocache_loader_cpu_seconds_total",
		"CPU time of the loader's code, which excludes waiting.")
	egressDesc = desc("cocache_loader_egress_bytes_total",
		"Traffic of the loader's HTTP requests, including headers and TLS, by direction: sent or received.", "direction")
)

// The series of a namespace with a storage quota.
var (
	storedDesc = desc("cocache_storage_bytes",
		"Estimated bytes that a namespace with a quota stores in Redis. It appears after the first scan of Redis. "+
			"All instances report the same total, so aggregate it with max.")
	quotaDesc        = desc("cocache_storage_max_bytes", "The namespace's storage.max-bytes.")
	overQuotaDesc    = desc("cocache_storage_refused_total", "Writes and fills that were not stored because of storage.max-bytes.")
	evictedBytesDesc = desc("cocache_storage_evicted_bytes_total",
		"Bytes of entries that could still be served, and that this instance has evicted from a cache in Redis to make room.")
)

// sender sends the series of one namespace.
type sender struct {
	out       chan<- prometheus.Metric
	namespace string
}

func collect(out chan<- prometheus.Metric, namespace string, f figures.Figures) {
	s := sender{out, namespace}
	s.counter(limitedDesc, f.RateLimited)
	s.counter(inflightLimitedDesc, f.InflightLimited)
	s.counters(responsesDesc, f.Responses)
	s.counters(routeLimitedDesc, f.LimitedResponses)
	if f.Reads != nil {
		s.tiers(f)
		s.loads(f)
	}
	if l := f.Loader; l != nil {
		s.counters(limitHitsDesc, l.LimitHits)
		s.gauge(instancesDesc, int64(l.Instances))
		s.gauge(memoryDesc, l.MemoryBytes)
		s.counter(restartsDesc, l.Restarts)
		s.counters(rerunsDesc, l.Reruns)
		if len(l.StandbyFallbacks) > 0 {
			s.counter(standbyDesc, l.StandbyQueries)
			s.counters(fallbacksDesc, l.StandbyFallbacks)
		}
		s.counters(fetchesDesc, l.Fetches)
		s.counter(egressDesc, l.SentBytes, "sent")
		s.counter(egressDesc, l.ReceivedBytes, "received")
		out <- prometheus.MustNewConstMetric(cpuDesc, prometheus.CounterValue, l.CPUTime.Seconds(), namespace)
		out <- prometheus.MustNewConstMetric(secondsDesc, prometheus.CounterValue, time.Duration(f.Times.Loads.Nanoseconds).Seconds(), namespace)
	}
	if f.Storage != nil || f.EvictedBytes > 0 {
		s.counter(evictedBytesDesc, f.EvictedBytes)
	}
	if q := f.Storage; q != nil {
		s.gauge(quotaDesc, q.MaxBytes)
		s.counter(overQuotaDesc, q.Refused)
		if q.Measured {
			s.gauge(storedDesc, q.UsedBytes)
		}
	}
}

// tiers are the reads and writes, and what is kept.
func (s sender) tiers(f figures.Figures) {
	for source, outcomes := range f.Reads {
		s.counters(readsDesc, outcomes, source)
	}
	for source, h := range f.Times.Reads {
		s.histogram(readTimeDesc, h, figures.ReadBounds, source)
	}
	for op, outcomes := range f.Writes {
		s.counters(writesDesc, outcomes, op)
	}
	s.counters(missesDesc, f.Misses)
	s.counters(degradedDesc, f.DegradedReads)
	s.counters(expiredDesc, f.ExpiredReads)
	s.counters(passesDesc, f.Passes)
	s.counters(resetsDesc, f.Resets)
	s.counter(messagesDesc, f.Invalidations.Sent, "sent")
	s.counter(messagesDesc, f.Invalidations.Received, "received")
	s.counter(droppedDesc, f.Invalidations.Dropped)
	s.gauge(pendingDesc, int64(f.Invalidations.Pending))
	s.gauge(entriesDesc, int64(f.L2.Entries))
	s.gauge(bytesDesc, f.L2.Bytes)
	s.counter(evictedDesc, f.L2.Evictions)
	s.counter(renewedDesc, f.L2.Renewals)
}

// loads are the way to the source.
func (s sender) loads(f figures.Figures) {
	s.counters(loadsDesc, f.Loads.Outcomes)
	s.counters(suppressedDesc, f.Loads.Suppressed)
	s.gauge(circuitDesc, int64(f.Loads.OpenCircuits))
	s.histogram(loadTimeDesc, f.Times.Loads, figures.LoadBounds)
	s.counters(leasesDesc, f.Leases)
	s.histogram(leaseTimeDesc, f.Times.LeaseWaits, figures.WaitBounds)
	s.counters(remoteDesc, f.RemoteLeases)
	s.counters(fillsDesc, f.Fills)
	s.counters(refreshesDesc, f.Refreshes)
	s.gauge(inFlightDesc, int64(f.Loads.InFlight))
	s.gauge(queueDesc, int64(f.Loads.Queued))
	s.gauge(waitersDesc, int64(f.Waiters))
}

func (s sender) counter(d *prometheus.Desc, n uint64, labels ...string) {
	s.out <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(n), append([]string{s.namespace}, labels...)...)
}

// counters are those of a list of words, which is the last label.
func (s sender) counters(d *prometheus.Desc, words map[string]uint64, labels ...string) {
	for word, n := range words {
		s.counter(d, n, append(labels, word)...)
	}
}

func (s sender) gauge(d *prometheus.Desc, n int64) {
	s.out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, float64(n), s.namespace)
}

func (s sender) histogram(d *prometheus.Desc, h figures.Histogram, bounds []time.Duration, labels ...string) {
	buckets := make(map[float64]uint64, len(bounds))
	var upTo uint64
	for i, bound := range bounds {
		if i < len(h.Buckets) {
			upTo += h.Buckets[i]
		}
		buckets[bound.Seconds()] = upTo
	}
	s.out <- prometheus.MustNewConstHistogram(d, h.Count, float64(h.Nanoseconds)/float64(time.Second), buckets, append([]string{s.namespace}, labels...)...)
}
