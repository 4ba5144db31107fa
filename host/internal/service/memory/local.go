package memory

import (
	"cmp"
	"log/slog"
	"math"
	"os"
	"runtime/debug"
	"sync"
	"sync/atomic"

	"github.com/cocache/cocache/internal/loadmem"
	"github.com/cocache/cocache/internal/memshare"
)

// serviceBytes is the memory that is left for the program, its connections and its requests.
const serviceBytes = 128 << 20

// Settings are what the budget for cached values depends on.
type Settings struct {
	MaxLocalBytes int64 // 0 selects the default
	LoaderBytes   int64 // 0 selects the default
	BufferBytes   int64
	EmbeddedBytes int64
	HasTenants    bool
}

// Local sizes the budget for cached values. By default, that includes the loaders' share of the memory
// while no loader needs it. It is safe for concurrent use.
type Local struct {
	Budget *memshare.Budget

	log      *slog.Logger
	settings atomic.Pointer[Settings]

	mu      sync.Mutex // held while values are evicted
	loaders int        // guarded by mu; the reservations
	trials  int64      // guarded by mu; the bytes of ReserveForTrial
	loan    int64      // guarded by mu; see lend
	code    int64      // guarded by mu; the sum of all tenants' Code
	excess  int64      // guarded by mu; see WatchExcess

	loaderMemory *loadmem.Budget // may be nil
}

// NewLocal returns a budget for a service without loaders.
func NewLocal(s Settings, log *slog.Logger) *Local {
	l := &Local{Budget: memshare.New(s.localLimit(false)), log: log}
	l.settings.Store(&s)
	if budget := LoaderBudget(); s.LoaderBytes == 0 && budget < available()/3 {
		log.Info("GOMEMLIMIT lowers the default of limits.max-loader-memory; raise that setting if idle loaders are closed too often",
			"bytes", budget)
	}
	return l
}

// Resize applies new settings, and the container's present limit.
func (l *Local) Resize(s Settings) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.settings.Store(&s)
	l.apply()
}

// ReserveForLoader returns when the loaders' share is free of cached values, and keeps it so until release
// is called. It must precede the start of a script, a module or a plug-in.
func (l *Local) ReserveForLoader() (release func()) {
	return l.reserve(1, 0)
}

// ReserveForTrial is ReserveForLoader for code that will not serve. It frees only so many bytes of the share.
func (l *Local) ReserveForTrial(bytes int64) (release func()) { return l.reserve(0, bytes) }

func (l *Local) reserve(loaders int, trialBytes int64) (release func()) {
	add := func(loaders int, trialBytes int64) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.loaders += loaders
		l.trials += trialBytes
		l.apply()
	}
	add(loaders, trialBytes)
	return sync.OnceFunc(func() { add(-loaders, -trialBytes) })
}

// apply needs mu to be held.
func (l *Local) apply() {
	s := l.settings.Load()
	limit := max(s.localLimit(l.loaders > 0)-l.trials, s.localLimit(true))
	code, _ := l.roomForCode(s)
	l.setLimit(max(limit-code-l.loan, s.localLimit(true)/8))
	if l.loaderMemory != nil {
		l.loaderMemory.SetCeiling(l.ceiling(s, limit))
	}
}

func (l *Local) setLimit(limit int64) {
	if limit == l.Budget.Limit() {
		return
	}
	excess := l.Budget.Used() - limit
	l.Budget.SetLimit(limit)
	if excess > 0 {
		l.log.Info("evicted cached values, because their memory budget has shrunk",
			"evictedBytes", excess, "budgetBytes", limit, "loadersNeedMemory", l.loaders > 0 || l.trials > 0 || l.loan > 0)
	}
	if excess > ampleHeadroom/4 || excess > 0 && l.loan > 0 { // a loan can grow in many small steps
		debug.FreeOSMemory() // Go would take minutes to return the pages
	}
}

// reserved returns the part of the budget that the room for namespaces makes way for. What cached values have
// beyond it is the loaders' share, and the garbage that they do not cause.
func (l *Local) reserved() int64 {
	s := l.settings.Load()
	return cmp.Or(s.MaxLocalBytes, s.leastLocalBytes())
}

func (s Settings) localLimit(hasLoaders bool) int64 {
	if s.MaxLocalBytes > 0 {
		return s.MaxLocalBytes
	}
	bytes := s.remainder(ownLimit(), hasLoaders)
	if s.HasTenants { // their namespaces may take much of the Go heap
		bytes = min(bytes, goLimit()/5*2)
	}
	return max(bytes, s.leastLocalBytes())
}

// leastLocalBytes is a quarter of the memory, and at most 40 % of GOMEMLIMIT. That leaves room for other
// programs on a machine without a container. An embedded store is deducted, down to a quarter of that.
func (s Settings) leastLocalBytes() int64 {
	bytes := min(available()/4, goLimit()/5*2)
	return max(bytes-s.EmbeddedBytes, bytes/4)
}

// remainder returns what cached values can have of a limit that is the service's alone. The last third is
// for garbage, for the usual budget of buffers, and for serviceBytes. It may be negative.
func (s Settings) remainder(limit int64, hasLoaders bool) int64 {
	bytes := min(limit/3*2, limit/4*3-serviceBytes)
	bytes -= 2 * (s.EmbeddedBytes + max(s.BufferBytes-limit/8, 0)) // both take about twice their size
	if hasLoaders {
		bytes -= cmp.Or(s.LoaderBytes, LoaderBudget())
	}
	return bytes
}

// ownLimit returns the memory that is meant for the service alone, or 0 if none is. That is the lower of the
// container's own limit and GOMEMLIMIT. A GOMEMLIMIT above the available memory reserves nothing.
func ownLimit() int64 {
	if !knownContainerLimit().IsOwn && goLimit() > available() {
		return 0
	}
	return usable()
}

// goLimit returns GOMEMLIMIT, or the largest number if that is not set.
func goLimit() int64 {
	if os.Getenv("GOMEMLIMIT") == "" {
		return math.MaxInt64
	}
	return debug.SetMemoryLimit(-1)
}
