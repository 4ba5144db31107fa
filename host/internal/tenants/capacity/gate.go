package capacity

// This file keeps caches out of the last twentieth of maxmemory, which an eviction alone cannot do: a cache
// can be filled faster than Redis is scanned.

import (
	"context"
	"sync"
	"time"

	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/diagnosis/cause"
	"github.com/cocache/cocache/runtime/l1"
)

// The shares of maxmemory at which caches are refused, at which they are evicted, and down to which.
const (
	ceilingShare = 0.95
	highShare    = 0.9
	lowShare     = 0.8
)

const (
	// gateSteps divides the room below the ceiling. An instance admits one step before it reads Redis's
	// memory again, so that several instances together do not pass the ceiling.
	gateSteps = 8
	// maxGateWait is how long a write waits for that reading.
	maxGateWait = 100 * time.Millisecond
	// Without writes, the memory is read at these intervals if Redis has a limit, and if it is nearly full.
	limitedInterval = time.Second
	fullInterval    = 250 * time.Millisecond
)

// errRedisIsFull is the refusal of a cache's write.
var errRedisIsFull = cause.Mark(&problem.QuotaError{RedisIsFull: true}, cause.FillFailed)

// gate admits the writes of caches by the last reading of Redis's memory.
type gate struct {
	wanted chan struct{} // asks for a reading

	mu       sync.Mutex    // guards the fields below
	limited  bool          // a primary refuses writes at its maxmemory
	room     room          // on the primary that has the least
	step     int64         // the bytes after which writes wait for a reading
	admitted int64         // since the reading
	read     chan struct{} // closed by the next reading
}

// room is the bytes by which Redis can grow until it reaches each mark.
type room struct{ toHigh, toCeiling, toMax int64 }

func newGate() *gate { return &gate{wanted: make(chan struct{}, 1), read: make(chan struct{})} }

// TryReserve reports whether a cache may add the given bytes to Redis, and counts them if so. Stores do not ask,
// so the rest is theirs. It admits everything while Run is not running, or cannot read Redis's memory.
func (m *Monitor) TryReserve(bytes int64) bool {
	g := m.gate
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.limited {
		return true
	}
	for began := time.Now(); g.admitted > g.step && time.Since(began) < maxGateWait; {
		read := g.read
		wait.Notify(g.wanted)
		g.mu.Unlock()
		wait.Pause(context.Background(), maxGateWait-time.Since(began), read)
		g.mu.Lock()
	}
	if !g.fitsLocked(bytes) {
		return false
	}
	g.admitted += bytes
	return true
}

// Reserve is TryReserve that returns a refusal as a *problem.QuotaError.
func (m *Monitor) Reserve(bytes int64) error {
	if !m.TryReserve(bytes) {
		return errRedisIsFull
	}
	return nil
}

// HasRoom predicts what Reserve decides. It counts nothing, and does not wait.
func (m *Monitor) HasRoom(bytes int64) bool {
	m.gate.mu.Lock()
	defer m.gate.mu.Unlock()
	return m.gate.fitsLocked(bytes)
}

func (g *gate) fitsLocked(bytes int64) bool {
	limit := g.room.toCeiling
	if g.admitted < g.room.toHigh { // no eviction is coming, so a large value would be refused again and again
		limit = g.room.toMax
	}
	return !g.limited || g.admitted+bytes <= limit
}

// update applies a reading of the primaries that refuse writes when they are full. ceiling is a share of maxmemory.
func (g *gate) update(servers []l1.MemoryLimit, ceiling float64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.limited, g.admitted = len(servers) > 0, 0
	for i, s := range servers {
		r := room{toHigh: shareOf(s, highShare) - s.UsedBytes, toCeiling: shareOf(s, ceiling) - s.UsedBytes, toMax: s.MaxBytes - s.UsedBytes}
		if i == 0 || r.toCeiling < g.room.toCeiling {
			g.room = r
			g.step = max(r.toCeiling/gateSteps, s.MaxBytes/1000)
		}
	}
	close(g.read)
	g.read = make(chan struct{})
}

func shareOf(s l1.MemoryLimit, share float64) int64 { return int64(share * float64(s.MaxBytes)) }

// watchMemory updates the gate until ctx ends, and notifies full while a primary is at its high mark.
func (m *Monitor) watchMemory(ctx context.Context, full chan<- struct{}) {
	defer m.gate.update(nil, ceilingShare)
	for interval := time.Duration(0); wait.Pause(ctx, interval, m.gate.wanted); {
		servers, err := m.refusingServers(ctx) // the Redis client logs an outage
		_, isFull := fullestAtHighMark(servers)
		ceiling := ceilingShare
		if isFull {
			ceiling = m.readCeiling(ctx)
		}
		m.gate.update(servers, ceiling)
		switch {
		case isFull:
			wait.Notify(full)
			interval = fullInterval
		case len(servers) > 0 || l1.Away(err): // but not for an ACL or a proxy that refuses INFO
			interval = limitedInterval
		default:
			interval = checkInterval
		}
	}
}

// refusingServers reads the primaries that refuse writes at a maxmemory. Any other policy makes room by itself.
func (m *Monitor) refusingServers(ctx context.Context) (refusing []l1.MemoryLimit, _ error) {
	servers, err := m.opts.Redis.MemoryLimits(ctx)
	if err != nil {
		return nil, err
	}
	for _, s := range servers {
		if s.MaxBytes > 0 && !l1.Evicts(s.Policy, true) {
			refusing = append(refusing, s)
		}
	}
	return refusing, nil
}
