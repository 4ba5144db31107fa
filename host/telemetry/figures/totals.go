package figures

// This file defines the totals that the admin page, top and the usage report show. It adds up
// a namespace's counters, which are kept by metric label.

// Counts are the events of one namespace in some period. All fields can be added across periods,
// namespaces and instances. Instances of different releases exchange them as JSON.
type Counts struct {
	Reads         uint64 `json:"reads,omitempty"`
	MemoryHits    uint64 `json:"memoryHits,omitempty"`
	RedisHits     uint64 `json:"redisHits,omitempty"`
	StaleReads    uint64 `json:"staleReads,omitempty"`
	FailedReads   uint64 `json:"failedReads,omitempty"`
	DegradedReads uint64 `json:"degradedReads,omitempty"` // bypassed Redis; a refused fill is normal and does not count
	Loads         uint64 `json:"loads,omitempty"`         // for which the loader was called
	FailedLoads   uint64 `json:"failedLoads,omitempty"`
	Writes        uint64 `json:"writes,omitempty"`       // without the service's own retries
	FailedWrites  uint64 `json:"failedWrites,omitempty"` // includes failed retries until Since limits it
	// Limited counts what a rate limit, a full queue or a quota has rejected.
	Limited uint64 `json:"limited,omitempty"`
	// Evictions counts the entries that were evicted from memory.
	Evictions uint64 `json:"evictions,omitempty"`
	// EvictedBytes are those that caches have evicted from Redis to make room.
	EvictedBytes uint64 `json:"evictedBytes,omitempty"`

	Passes    uint64    `json:"passes,omitempty"` // requests through a route that were not cached
	Responses Responses `json:"responses,omitzero"`
}

// Responses are those of routes, by status class.
type Responses struct {
	Informational uint64 `json:"1xx,omitempty"`
	Successful    uint64 `json:"2xx,omitempty"`
	Redirections  uint64 `json:"3xx,omitempty"`
	ClientErrors  uint64 `json:"4xx,omitempty"`
	ServerErrors  uint64 `json:"5xx,omitempty"`
}

// Sum returns the number of all responses.
func (r Responses) Sum() uint64 {
	return r.Informational + r.Successful + r.Redirections + r.ClientErrors + r.ServerErrors
}

// Answers are further counts of what readers get, for the diagnosis.
type Answers struct {
	NotFound uint64 `json:"notFound,omitempty"`
	// Refusals are the responses of routes in which an origin or a loader refuses the request.
	Refusals         uint64 `json:"refusals,omitempty"`
	ReadMicroseconds uint64 `json:"readMicroseconds,omitempty"` // hits in memory are not timed
	WaitMicroseconds uint64 `json:"waitMicroseconds,omitempty"` // for a lease or a slot
	// Values were loaded, and had ValueBytes together.
	Values     uint64 `json:"values,omitempty"`
	ValueBytes uint64 `json:"valueBytes,omitempty"`
}

// With completes what routes and slots have counted. A missing key on a route is also a 404, so those are not added.
func (a Answers) With(f Figures) Answers {
	absent := f.Reads["l2"]["unpopulated"] // memory remembers that nothing has filled a key
	for source, outcomes := range f.Reads {
		absent += outcomes["absent"]
		a.ReadMicroseconds += f.Times.Reads[source].Nanoseconds / 1000
	}
	a.NotFound = max(a.NotFound, absent)
	a.WaitMicroseconds += f.Times.LeaseWaits.Nanoseconds / 1000
	return a
}

// NamespaceRateLimit is the name in Figures.LimitedResponses of the limit that RateLimited counts too.
const NamespaceRateLimit = "rate-limit.per-second"

// CountsOf returns the totals of f.
func CountsOf(f Figures) Counts {
	loads := f.Loads.Outcomes
	c := Counts{
		MemoryHits:    sum(f.Reads["l2"]),
		RedisHits:     sum(f.Reads["l1"]),
		StaleReads:    sum(f.Reads["stale"]),
		FailedReads:   f.Reads["none"]["error"],
		DegradedReads: sum(f.DegradedReads) - f.DegradedReads["fill-refused"],
		Loads:         sum(loads) - loads["rejected"],
		FailedLoads:   loads["error"] + loads["timeout"] + loads["limit"] + loads["retry"],
		Limited:       f.RateLimited + f.InflightLimited + loads["rejected"],
		Evictions:     f.L2.Evictions,
		EvictedBytes:  f.EvictedBytes,
		Passes:        sum(f.Passes),
		Responses:     Responses{f.Responses["1xx"], f.Responses["2xx"], f.Responses["3xx"], f.Responses["4xx"], f.Responses["5xx"]},
	}
	c.Limited += sum(f.LimitedResponses) - f.LimitedResponses[NamespaceRateLimit]
	for _, outcomes := range f.Reads {
		c.Reads += sum(outcomes)
	}
	for _, outcomes := range f.Writes {
		c.Writes += sum(outcomes)
		c.FailedWrites += outcomes["not-sent"] + outcomes["unknown"]
	}
	c.FailedWrites += f.RejectedWrites
	c.Writes -= min(c.Writes, f.Retries) // a retry is counted just before its outcome
	if f.Storage != nil {
		c.Limited += f.Storage.Refused
	}
	return c
}

func sum(counts map[string]uint64) (total uint64) {
	for _, n := range counts {
		total += n
	}
	return total
}

// Errors returns the failed reads, or the 5xx responses of routes if those are more. They are not
// added, because a read that fails on a route is both.
func (c Counts) Errors() uint64 { return c.ErrorsWith(0) }

// ErrorsWith is Errors, including the requests that were refused before they became a read or a write.
func (c Counts) ErrorsWith(refused uint64) uint64 {
	return max(c.FailedReads+refused, c.Responses.ServerErrors)
}

// FailedShare returns Errors as a share of the reads, or of the responses of routes if those are more.
func (c Counts) FailedShare() float64 {
	return float64(c.Errors()) / float64(max(c.Reads, c.Responses.Sum(), 1))
}

// Plus returns the sum of both.
func (c Counts) Plus(other Counts) Counts {
	others := other.fields()
	for i, field := range c.fields() {
		*field += *others[i]
	}
	return c
}

// Since returns the events after earlier. A decrease counts as no event.
//
// The counters do not say which failed writes were retries. Since therefore limits the failures to
// the period's writes. That hides no failure, and is exact if all writes or no retries failed.
func (c Counts) Since(earlier Counts) Counts {
	before := earlier.fields()
	for i, field := range c.fields() {
		*field -= min(*field, *before[i])
	}
	c.FailedWrites = min(c.FailedWrites, c.Writes)
	return c
}

func (c *Counts) fields() [19]*uint64 {
	return [...]*uint64{&c.Reads, &c.MemoryHits, &c.RedisHits, &c.StaleReads, &c.FailedReads, &c.DegradedReads,
		&c.Loads, &c.FailedLoads, &c.Writes, &c.FailedWrites, &c.Limited, &c.Evictions, &c.EvictedBytes, &c.Passes,
		&c.Responses.Informational, &c.Responses.Successful, &c.Responses.Redirections, &c.Responses.ClientErrors, &c.Responses.ServerErrors}
}
