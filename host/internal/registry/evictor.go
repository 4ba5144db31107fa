package registry

// This file closes the least recently used namespaces of tenants before their idle timeout, when
// memory is short. It only chooses them. Each tenant's goroutine checks the choice and closes its own.

import (
	"cmp"
	"log/slog"
	"slices"
	"time"

	"github.com/cocache/cocache/host/internal/service/memory"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/notice"
)

const (
	evictInterval = 100 * time.Millisecond
	// namespaceBytes is a generous estimate of an open namespace. Each garbage collection corrects its error.
	namespaceBytes = 48 << 10
	// Namespaces may always take 1/reservedShare of the memory. Closing the last few would not end a
	// shortage that has another cause.
	reservedShare = 10
	// evictBurst is how many namespaces one round closes beyond those that were opened since the last.
	// Each closing sends commands to Redis, which must not delay those of requests.
	evictBurst = 256

	// A namespace stays open for minIdle after a use. If it was still used steadyAfter its opening,
	// it stays for steadyIdle, so that a stream of first uses cannot displace it.
	minIdle     = 250 * time.Millisecond
	steadyAfter = time.Second
	steadyIdle  = 10 * time.Second
)

// evictor keeps the number of open namespaces within a capacity. Memory is measured only by a
// garbage collection, but that number also follows a fast stream of openings between two of them.
type evictor struct {
	tenants *openTenants
	memory  func() memory.Usage
	log     *slog.Logger

	measured     memory.Usage // after the last garbage collection
	measuredOpen int64        // the namespaces that were open then
	remaining    int64        // the namespaces that the last round left open
	shortage     notice.Notice
}

// run ends when the registry closes.
func (v *evictor) run() {
	ticker := time.NewTicker(evictInterval)
	defer ticker.Stop()
	for {
		select {
		case <-v.tenants.ctx.Done():
			return
		case <-ticker.C:
			if v.tenants.open.Load() > 0 {
				v.round()
			}
		}
	}
}

func (v *evictor) round() {
	open, now := v.tenants.open.Load(), v.memory()
	if now.Collections != v.measured.Collections {
		v.measured, v.measuredOpen = now, open
	}
	v.measured.Limit, v.measured.Reserved = now.Limit, now.Reserved // the container may have been resized
	capacity := max(v.measuredOpen+v.measured.Room()/namespaceBytes, now.Limit/reservedShare/namespaceBytes)
	excess := open - capacity
	closed := v.evict(int(min(excess, evictBurst+max(open-v.remaining, 0))))
	v.remaining = open - int64(closed)
	if closed > 0 && v.shortage.Due() {
		v.log.Warn("memory is short; closing tenants' idle namespaces before tenants.idle-timeout",
			"open", open, "used-bytes", now.Used, "limit-bytes", now.Limit)
	}
}

// evict has the n least recently used namespaces closed, and returns how many it has found.
func (v *evictor) evict(n int) int {
	if n <= 0 {
		return 0
	}
	type candidate struct {
		tenant *openTenant
		entry  *entry
		idle   time.Duration
	}
	var idle []candidate
	for t := range v.tenants.all() {
		open := t.published.Load()
		for local, e := range open.byName {
			if !slices.Contains(open.inputs, local) && !e.evicted.Load() && e.evictable() {
				idle = append(idle, candidate{t, e, e.idleTime()})
			}
		}
	}
	slices.SortFunc(idle, func(a, b candidate) int { return cmp.Compare(b.idle, a.idle) })
	idle = idle[:min(n, len(idle))]
	for _, c := range idle {
		c.entry.evicted.Store(true)
	}
	for _, c := range idle { // afterwards, so that a tenant closes all of its own in one change
		wait.Notify(c.tenant.evicted)
	}
	return len(idle)
}

func (e *entry) evictable() bool {
	grace := minIdle
	if time.Duration(e.usedAfter.Load()) >= steadyAfter {
		grace = steadyIdle
	}
	return e.idleTime() >= grace && !e.inUse()
}

// survivesEviction reports whether the entry was not chosen, or was used since.
func (e *entry) survivesEviction() bool { return !e.evicted.Swap(false) || !e.evictable() }
