package memory

import "github.com/KimMachineGun/automemlimit/memlimit"

// fallbackLoaderBudget applies if the size of the machine's memory is unknown.
const fallbackLoaderBudget = 1 << 30

// LoaderBudget returns the default of limits.max-loader-memory: a third of the container's
// memory limit, or of the machine's memory if there is none.
func LoaderBudget() int64 {
	if limit := ContainerLimit(); limit > 0 {
		return limit / 3
	}
	if total, err := memlimit.FromSystem(); err == nil {
		return int64(total / 3)
	}
	return fallbackLoaderBudget
}
