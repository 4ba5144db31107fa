package memory

import (
	"os"
	"runtime/debug"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// fallbackMemory is assumed if the size of the machine's memory is unknown.
const fallbackMemory = 3 << 30

// LoaderBudget returns the default of limits.max-loader-memory: a third of the container's
// memory limit, or of the machine's memory if there is none.
func LoaderBudget() int64 { return available() / 3 }

func available() int64 {
	if limit := ContainerLimit(); limit > 0 {
		return limit
	}
	if total, err := memlimit.FromSystem(); err == nil {
		return int64(total)
	}
	return fallbackMemory
}

// LocalBudget returns the default of limits.max-local-bytes: a quarter of the container's memory
// limit, or of the machine's memory if there is none. The garbage collector needs up to as much again,
// so the budget is also at most 40 % of GOMEMLIMIT.
func LocalBudget() int64 {
	budget := available() / 4
	if os.Getenv("GOMEMLIMIT") != "" {
		budget = min(budget, debug.SetMemoryLimit(-1)/5*2)
	}
	return budget
}
