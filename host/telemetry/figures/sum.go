package figures

import (
	"cmp"
	"time"
)

// Plus are the figures of both together.
func (f Figures) Plus(g Figures) Figures {
	return f.with(g, func(a, b uint64) uint64 { return a + b }, func(a, b int64) int64 { return a + b })
}

// Minus are f's counters since earlier. What is no counter is as f has it, and so is a
// counter that began anew.
func (f Figures) Minus(earlier Figures) Figures {
	since := func(now, then uint64) uint64 {
		if now < then {
			return now
		}
		return now - then
	}
	return f.with(earlier, since, func(now, _ int64) int64 { return now })
}

// Requests are all reads and writes, or the responses of routes if those are more.
func (f Figures) Requests() uint64 {
	var sum, responses uint64
	for _, n := range f.Responses {
		responses += n
	}
	for _, words := range []map[string]map[string]uint64{f.Reads, f.Writes} {
		for _, outcomes := range words {
			for _, n := range outcomes {
				sum += n
			}
		}
	}
	return max(sum, responses)
}

// counter and gauge put two numbers together.
type (
	counter func(a, b uint64) uint64
	gauge   func(a, b int64) int64
)

// with puts all numbers together.
func (f Figures) with(g Figures, c counter, now gauge) Figures {
	return Figures{
		Reads: c.nested(f.Reads, g.Reads), DegradedReads: c.words(f.DegradedReads, g.DegradedReads),
		Misses:       c.words(f.Misses, g.Misses),
		ExpiredReads: c.words(f.ExpiredReads, g.ExpiredReads), Passes: c.words(f.Passes, g.Passes),
		Responses: c.words(f.Responses, g.Responses), LimitedResponses: c.words(f.LimitedResponses, g.LimitedResponses),
		ClientErrors: c.words(f.ClientErrors, g.ClientErrors),
		Loads: Loads{Outcomes: c.words(f.Loads.Outcomes, g.Loads.Outcomes),
			Suppressed: c.words(f.Loads.Suppressed, g.Loads.Suppressed), OpenCircuits: now.int(f.Loads.OpenCircuits, g.Loads.OpenCircuits),
			InFlight: now.int(f.Loads.InFlight, g.Loads.InFlight), Queued: now.int(f.Loads.Queued, g.Loads.Queued)},
		Leases: c.words(f.Leases, g.Leases), Fills: c.words(f.Fills, g.Fills), Writes: c.nested(f.Writes, g.Writes),
		RemoteLeases: c.words(f.RemoteLeases, g.RemoteLeases), Retries: c(f.Retries, g.Retries), RejectedWrites: c(f.RejectedWrites, g.RejectedWrites),
		Refreshes: c.words(f.Refreshes, g.Refreshes), Resets: c.words(f.Resets, g.Resets),
		Invalidations: Invalidations{Sent: c(f.Invalidations.Sent, g.Invalidations.Sent), Received: c(f.Invalidations.Received, g.Invalidations.Received),
			Pending: now.int(f.Invalidations.Pending, g.Invalidations.Pending), Dropped: c(f.Invalidations.Dropped, g.Invalidations.Dropped)},
		Waiters: now.int(f.Waiters, g.Waiters),
		L2: L2{Entries: now.int(f.L2.Entries, g.L2.Entries), Bytes: now(f.L2.Bytes, g.L2.Bytes),
			Evictions: c(f.L2.Evictions, g.L2.Evictions), Renewals: c(f.L2.Renewals, g.L2.Renewals)},
		RateLimited: c(f.RateLimited, g.RateLimited), InflightLimited: c(f.InflightLimited, g.InflightLimited),
		Times: Times{Reads: c.histograms(f.Times.Reads, g.Times.Reads), Loads: c.histogram(f.Times.Loads, g.Times.Loads),
			LeaseWaits: c.histogram(f.Times.LeaseWaits, g.Times.LeaseWaits)},
		EvictedBytes: c(f.EvictedBytes, g.EvictedBytes),
		Loader:       loaderWith(f.Loader, g.Loader, c, now), Storage: storageWith(f.Storage, g.Storage, c, now),
	}
}

func storageWith(f, g *Storage, c counter, now gauge) *Storage {
	if f == nil && g == nil {
		return nil
	}
	f, g = cmp.Or(f, &Storage{}), cmp.Or(g, &Storage{})
	return &Storage{MaxBytes: now(f.MaxBytes, g.MaxBytes), UsedBytes: now(f.UsedBytes, g.UsedBytes),
		Measured: f.Measured || g.Measured, Refused: c(f.Refused, g.Refused), EvictedBytes: c(f.EvictedBytes, g.EvictedBytes)}
}

func loaderWith(f, g *Loader, c counter, now gauge) *Loader {
	if f == nil && g == nil {
		return nil
	}
	f, g = cmp.Or(f, &Loader{}), cmp.Or(g, &Loader{})
	return &Loader{Instances: now.int(f.Instances, g.Instances), MemoryBytes: now(f.MemoryBytes, g.MemoryBytes),
		Restarts: c(f.Restarts, g.Restarts), Crashes: c(f.Crashes, g.Crashes),
		LimitHits: c.words(f.LimitHits, g.LimitHits), Fetches: c.words(f.Fetches, g.Fetches),
		SentBytes: c(f.SentBytes, g.SentBytes), ReceivedBytes: c(f.ReceivedBytes, g.ReceivedBytes),
		CPUTime: time.Duration(c(uint64(f.CPUTime), uint64(g.CPUTime))), Reruns: c.words(f.Reruns, g.Reruns),
		StandbyQueries: c(f.StandbyQueries, g.StandbyQueries), StandbyFallbacks: c.words(f.StandbyFallbacks, g.StandbyFallbacks)}
}

func (now gauge) int(a, b int) int { return int(now(int64(a), int64(b))) }

// words are the counters of a list of words. Maps are handed on as they are where there
// is nothing to put together: nobody writes to them.
func (c counter) words(f, g map[string]uint64) map[string]uint64 {
	if len(g) == 0 {
		return f
	}
	return merged(f, g, c)
}

func (c counter) nested(f, g map[string]map[string]uint64) map[string]map[string]uint64 {
	if len(g) == 0 {
		return f
	}
	return merged(f, g, c.words)
}

func (c counter) histograms(f, g map[string]Histogram) map[string]Histogram {
	if len(g) == 0 {
		return f
	}
	return merged(f, g, c.histogram)
}

// merged puts together what either of two maps has.
func merged[V any](f, g map[string]V, both func(a, b V) V) map[string]V {
	out := make(map[string]V, max(len(f), len(g)))
	for word, n := range f {
		out[word] = both(n, g[word])
	}
	for word, n := range g {
		if _, known := f[word]; !known {
			var none V
			out[word] = both(none, n)
		}
	}
	return out
}
