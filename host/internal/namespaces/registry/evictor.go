package registry

// This file closes the least recently used namespaces of tenants before their idle timeout, when
// memory is short. It only chooses them. Each tenant's goroutine checks the choice and closes its own.

import (
	"cmp"
	"log/slog"
	"runtime"
	"slices"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/instance/memory"
	"github.com/cocache/cocache/internal/notice"
	"github.com/cocache/cocache/internal/wait"
)

const (
	evictInterval = 100 * time.Millisecond
	// namespaceBytes is a generous estimate of an open namespace, and codeFactor that of its compiled module as a
	// multiple of the file. Each garbage collection corrects their error.
	namespaceBytes = 48 << 10
	codeFactor     = 7
	// Namespaces may always take 1/reservedShare of the memory. Closing the last few would not end a
	// shortage that has another cause.
	reservedShare = 10
	// Closing 1/collectShare of the memory is worth a garbage collection.
	collectShare = 32
	// evictBurst is how many namespaces one round closes beyond those that were opened since the last.
	// Each closing sends commands to Redis, which must not delay those of requests.
	evictBurst = 256

	// A namespace stays open for minIdle after a use. If it was still used steadyAfter its opening,
	// it stays for steadyIdle, so that a stream of first uses cannot displace it. While other modules take
	// a quarter of the memory, one with a module takes turns with them instead.
	minIdle     = 250 * time.Millisecond
	steadyAfter = time.Second
	steadyIdle  = 10 * time.Second
)

// evictor closes namespaces until the shortage of memory is covered.
type evictor struct {
	tenants *openTenants
	memory  func() memory.Usage
	log     *slog.Logger

	collections uint64 // at the last round
	closedBytes int64  // since the last garbage collection, and therefore still part of the shortage
	remaining   int64  // the namespaces that the last round left open
	shortage    notice.Notice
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
	if now.Collections != v.collections {
		v.collections, v.closedBytes = now.Collections, 0
	} else if now.Shortage > 0 && v.closedBytes > now.Limit/collectShare {
		runtime.GC() // until then, work waits for memory that is already free
		return
	}
	closed := v.evict(now.Shortage-v.closedBytes, now.Limit, evictBurst+max(open-v.remaining, 0))
	v.remaining = open - closed
	if closed > 0 && v.shortage.Due() {
		v.log.Warn("memory is short; closing tenants' idle namespaces before tenants.idle-timeout", "open", open, "limit-bytes", now.Limit)
	}
}

// evict has the least recently used namespaces closed until they cover a shortage, and returns how many it has found.
func (v *evictor) evict(shortage, limit, most int64) int64 {
	if shortage <= 0 {
		return 0
	}
	type candidate struct {
		tenant *openTenant
		entry  *entry
		idle   time.Duration
		code   int64
	}
	var idle []candidate
	var total, code int64
	for t := range v.tenants.all() {
		inputs := map[string]bool{}
		for _, e := range t.entries() {
			for _, local := range e.active().definition.inputNames() {
				inputs[local] = true
			}
		}
		for local, e := range t.entries() {
			if e.evicted.Load() {
				continue
			}
			c := candidate{t, e, e.idleTime(), e.codeBytes()}
			total, code = total+namespaceBytes+c.code, code+c.code
			if !inputs[local] && e.evictable() {
				idle = append(idle, c)
			}
		}
	}
	idle = slices.DeleteFunc(idle, func(c candidate) bool {
		isSteady := time.Duration(c.entry.usedAfter.Load()) >= steadyAfter && c.idle < steadyIdle
		takesTurns := c.code > namespaceBytes && code-c.code > limit/4
		return isSteady && !takesTurns
	})
	slices.SortFunc(idle, func(a, b candidate) int { return cmp.Compare(b.idle, a.idle) })
	var closed, bytes int64
	for _, c := range idle {
		if closed == most || bytes >= min(shortage, total-limit/reservedShare) {
			break
		}
		c.entry.evicted.Store(true)
		closed, bytes = closed+1, bytes+namespaceBytes+c.code
	}
	v.closedBytes += bytes
	for _, c := range idle[:closed] { // afterwards, so that a tenant closes all of its own in one change
		wait.Notify(c.tenant.evicted)
	}
	return closed
}

// codeBytes estimates the memory of the namespace's module. Until that is opened, only its file can take any.
func (e *entry) codeBytes() int64 {
	v := e.current.Load()
	if v == nil || v.source == nil || v.config.Code().Engine != config.Wasm {
		return 0
	}
	file := int64(len(v.config.Code().Source) + len(v.definition.release.Stored.InMemory()))
	if v.source.Deferred() {
		return file
	}
	return codeFactor * file
}

func (e *entry) evictable() bool { return e.idleTime() >= minIdle && !e.inUse() }

// survivesEviction reports whether the entry was not chosen, or was used since.
func (e *entry) survivesEviction() bool { return !e.evicted.Swap(false) || !e.evictable() }
