package capability

import (
	"context"
	"maps"
	"sync"
)

// Cost is what loads took, as far as their engine knows; what it does not know
// is 0.
type Cost struct {
	// Fuel is the steps that a module's code took.
	Fuel int64 `json:"fuel,omitempty"`
	// Memory is the most that one instance held, in bytes.
	Memory int64 `json:"memoryBytes,omitempty"`
	// Requests counts the HTTP requests by the host:port that they went to.
	Requests map[string]int `json:"requests,omitempty"`
	// Queries counts the SQL queries by database name.
	Queries map[string]int `json:"queries,omitempty"`
}

// Usage adds up the cost of loads. It may be used by several goroutines at once.
type Usage struct {
	mu   sync.Mutex
	cost Cost // guarded by mu
}

type usageKey struct{}

// Measure has the loads of a context add up what they cost. Without it nobody
// counts.
func Measure(ctx context.Context) (context.Context, *Usage) {
	u := &Usage{cost: Cost{Requests: map[string]int{}}}
	return context.WithValue(ctx, usageKey{}, u), u
}

// Spend is how an engine says what one call took: its fuel is added, and its
// memory kept if it is the most so far.
func Spend(ctx context.Context, fuel, memory int64) {
	u, ok := ctx.Value(usageKey{}).(*Usage)
	if !ok {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.cost.Fuel += fuel
	u.cost.Memory = max(u.cost.Memory, memory)
}

func countRequest(ctx context.Context, o origin) {
	u, ok := ctx.Value(usageKey{}).(*Usage)
	if !ok {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.cost.Requests[o.address()]++
}

// CountQuery adds one query to the cost that ctx measures, if any.
func CountQuery(ctx context.Context, database string) {
	u, ok := ctx.Value(usageKey{}).(*Usage)
	if !ok {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.cost.Queries == nil {
		u.cost.Queries = map[string]int{}
	}
	u.cost.Queries[database]++
}

// Cost is that of all loads until now.
func (u *Usage) Cost() Cost {
	u.mu.Lock()
	defer u.mu.Unlock()
	c := u.cost
	c.Requests, c.Queries = maps.Clone(c.Requests), maps.Clone(c.Queries)
	return c
}
