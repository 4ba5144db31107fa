// Package figures is how a namespace's counters are written as JSON: to its clients, to
// operators, and to the page that draws them.
//
// The words are those of the metrics, and all are there from the start, so that who reads
// them finds 0 and not nothing. Counters only grow, for as long as the process lives: a
// Ledger goes on with those of a namespace that another has replaced.
package figures

import (
	"time"

	"github.com/cocache/cocache/runtime/cache"
)

// Figures are one namespace's in one process.
type Figures struct {
	Reads            map[string]map[string]uint64 `json:"reads"`                      // by source, then outcome
	Misses           map[string]uint64            `json:"misses,omitempty"`           // of caches, by cause; partly estimated
	DegradedReads    map[string]uint64            `json:"degradedReads"`              // by reason
	ExpiredReads     map[string]uint64            `json:"expiredReads,omitempty"`     // by the setting that allowed them
	Passes           map[string]uint64            `json:"passes,omitempty"`           // requests through a route that were not cached, by reason
	Responses        map[string]uint64            `json:"responses,omitempty"`        // of routes, by status class; nil before the first
	LimitedResponses map[string]uint64            `json:"limitedResponses,omitempty"` // those of them that a limit caused, by its setting
	ClientErrors     map[string]uint64            `json:"clientErrors,omitempty"`     // by code; includes requests that were refused before a read or write
	Loads            Loads                        `json:"loads"`
	Leases           map[string]uint64            `json:"leases"`
	RemoteLeases     map[string]uint64            `json:"remoteLeases,omitempty"` // of caches
	Fills            map[string]uint64            `json:"fills"`
	Writes           map[string]map[string]uint64 `json:"writes"`                   // by operation, then outcome
	Retries          uint64                       `json:"retries,omitempty"`        // those of Writes that no client made
	RejectedWrites   uint64                       `json:"rejectedWrites,omitempty"` // those of the refused Writes that Redis answered with an error
	Refreshes        map[string]uint64            `json:"refreshes"`
	Resets           map[string]uint64            `json:"resets"` // by cause
	Invalidations    Invalidations                `json:"invalidations"`
	Waiters          int                          `json:"waiters"` // readers who wait for an answer
	L2               L2                           `json:"l2"`
	RateLimited      uint64                       `json:"rateLimited"`     // requests
	InflightLimited  uint64                       `json:"inflightLimited"` // requests
	Times            Times                        `json:"times"`
	// EvictedBytes were in Redis, in entries that could still be served. The instance that evicts them counts them.
	EvictedBytes uint64 `json:"-"`
	// Storage is nil without a storage quota.
	Storage *Storage `json:"storage,omitempty"`
	// Loader is nil without one.
	Loader *Loader `json:"-"`
}

// Loads are calls of the loader.
type Loads struct {
	Outcomes map[string]uint64 `json:"outcomes"`
	InFlight int               `json:"inFlight"`
	Queued   int               `json:"queued"`
	// Suppressed counts the loads that were not started because of earlier failures, by reason.
	Suppressed map[string]uint64 `json:"suppressed,omitempty"`
	// OpenCircuits is 1 while the circuit breaker is open, and more in a sum of namespaces.
	OpenCircuits int `json:"openCircuits"`
}

// Invalidations are messages, but for those that Redis has not taken yet.
type Invalidations struct {
	Sent     uint64 `json:"sent"`
	Received uint64 `json:"received"`
	Pending  int    `json:"pending"` // tried again
	Dropped  uint64 `json:"dropped"` // given up
}

// L2 are the copies in this process.
type L2 struct {
	Entries   int    `json:"entries"`
	Bytes     int64  `json:"bytes"`
	Evictions uint64 `json:"evictions"`
	Renewals  uint64 `json:"renewals"`
}

// Storage is a namespace's use of its storage quota. Only EvictedBytes and Refused are specific to this process.
type Storage struct {
	MaxBytes     int64  `json:"maxBytes"`
	UsedBytes    int64  `json:"usedBytes"`    // an estimate
	EvictedBytes uint64 `json:"evictedBytes"` // repeats Figures.EvictedBytes for the JSON
	Measured     bool   `json:"measured"`     // if false, UsedBytes may lack data that was stored earlier
	Refused      uint64 `json:"refused"`      // writes and fills
}

// Loader are the engine's. Fields and their order are those that engines tell.
type Loader struct {
	Instances   int               `json:"instances"`
	MemoryBytes int64             `json:"memoryBytes"`
	Restarts    uint64            `json:"restarts"`
	Crashes     uint64            `json:"crashes"`   // those of the restarts that its own code caused
	LimitHits   map[string]uint64 `json:"limitHits"` // by setting
	Fetches     map[string]uint64 `json:"fetches"`   // by outcome

	SentBytes     uint64 `json:"sentBytes"`     // to origins
	ReceivedBytes uint64 `json:"receivedBytes"` // from origins

	CPUTime time.Duration     `json:"cpuNanoseconds"`
	Reruns  map[string]uint64 `json:"reruns,omitempty"` // by cause

	StandbyQueries   uint64            `json:"standbyQueries,omitempty"`   // answered by a database's standby
	StandbyFallbacks map[string]uint64 `json:"standbyFallbacks,omitempty"` // sent to the primary instead, by reason
}

// Of writes a cache's figures.
func Of(s cache.Stats) Figures {
	openCircuits := 0
	if s.CircuitOpen {
		openCircuits = 1
	}
	return Figures{
		Reads: nested(s.Reads), DegradedReads: s.Degraded, ExpiredReads: s.Expired,
		Loads:  Loads{Outcomes: s.Loads, InFlight: s.LoadsInFlight, Queued: s.LoadsQueued, Suppressed: s.Suppressed, OpenCircuits: openCircuits},
		Leases: s.Leases, Fills: s.Fills, Writes: nested(s.Writes), Retries: s.Retries, Refreshes: s.Refreshes, Resets: s.Resets,
		RejectedWrites: s.RejectedWrites,
		Invalidations:  Invalidations{Sent: s.Sent, Received: s.Received, Pending: s.Pending, Dropped: s.Dropped},
		Waiters:        s.Waiters,
		L2:             L2{Entries: s.L2Entries, Bytes: s.L2Bytes, Evictions: s.L2Evictions, Renewals: s.L2Renewals},
	}
}

func nested(flat map[[2]string]uint64) map[string]map[string]uint64 {
	out := map[string]map[string]uint64{}
	for words, n := range flat {
		if out[words[0]] == nil {
			out[words[0]] = map[string]uint64{}
		}
		out[words[0]][words[1]] = n
	}
	return out
}
