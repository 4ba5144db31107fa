package memory

import (
	"runtime/metrics"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// fallbackMemory is assumed if the size of the machine's memory is unknown.
const fallbackMemory = 3 << 30

// LoaderBudget returns the default of limits.max-loader-memory.
func LoaderBudget() int64 { return usable() / 3 }

// usable returns the available memory, or GOMEMLIMIT if that is less. No default budget may be derived from
// the available memory alone, because GOMEMLIMIT is how an operator states a limit that the service cannot see.
func usable() int64 { return min(available(), goLimit()) }

// available returns the memory that the service may use: the container's limit as it was last read, or else
// the machine's memory.
func available() int64 {
	if limit := knownContainerLimit().Bytes; limit > 0 {
		return limit
	}
	if total, err := memlimit.FromSystem(); err == nil {
		return int64(total)
	}
	return fallbackMemory
}

// knownContainerLimit is ContainerLimit as it was last read.
func knownContainerLimit() Limit {
	if limit := lastLimit.Load(); limit != nil {
		return *limit
	}
	return ContainerLimit()
}

// BufferBudget returns the default of limits.max-buffer-bytes: a sixteenth of the container's memory
// limit, or of the machine's memory if there is none, and at most an eighth of GOMEMLIMIT. A response
// is in memory twice while it is written to Redis.
func BufferBudget() int64 { return min(available()/16, goLimit()/8) }

// BufferBudgetFor is BufferBudget, but leaves room to store one value of that size. With tenants, an
// owner gets only half of the budget.
func BufferBudgetFor(maxValueBytes int64, hasTenants bool) int64 {
	if hasTenants {
		maxValueBytes *= 2
	}
	return max(BufferBudget(), maxValueBytes/2*3)
}

// Usage is the memory that the Go runtime could not free at its last garbage collection.
type Usage struct {
	Collections uint64 // how many there were
	Used        int64  // by the heap and by stacks, apart from cached values
	Limit       int64  // for all memory of the Go runtime
	// Reserved is the part of Limit for cached values. It does not depend on how many there are, so a
	// tenant that fills their budget causes no shortage for others.
	Reserved int64
}

// Measure returns the current Usage. Its limit is two thirds of the available memory, or GOMEMLIMIT if that
// is less. The last third is for loaders, whose memory GOMEMLIMIT does not count.
func (l *Local) Measure() Usage {
	samples := []metrics.Sample{{Name: "/gc/cycles/total:gc-cycles"}, {Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"}}
	metrics.Read(samples)
	limit := min(available()-available()/3, goLimit())
	return Usage{
		Collections: samples[0].Value.Uint64(),
		Used:        max(int64(samples[1].Value.Uint64()+samples[2].Value.Uint64())-l.Budget.Used(), 0),
		Limit:       limit,
		Reserved:    min(l.reserved(), limit/2),
	}
}

// Room returns by how many bytes Used may grow, which is negative if memory is short. Used may take
// half of what is not reserved. The rest is for garbage, fragmentation and the program's own pages.
func (u Usage) Room() int64 { return (u.Limit-u.Reserved-ampleHeadroom)/2 - u.Used }
