package capacity

import (
	"cmp"
	"context"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/cocache/cocache/internal/wait"
)

const (
	// memoryMaxAge is how long all callers share a reading.
	memoryMaxAge = time.Second
	// evictionWindow is the period of Memory.EvictedKeys while readings are frequent.
	evictionWindow = time.Minute
	// maxEvictionPeriod is the longest period whose evictions count as recent.
	maxEvictionPeriod = 5 * time.Minute
)

// Memory is how full Redis is. In a cluster, the sizes and the policy are those of the fullest
// primary, because it is the first to evict keys or refuse writes.
type Memory struct {
	UsedBytes  int64  `json:"usedBytes"`
	MaxBytes   int64  `json:"maxBytes"` // 0 if there is no limit, or with MaxUnknown
	MaxUnknown bool   `json:"maxUnknown,omitempty"`
	Policy     string `json:"policy,omitempty"` // empty if the server hides it
	Primaries  int    `json:"primaries"`
	// Evictions is nil if a server hides its count.
	Evictions *Evictions `json:"evictions,omitempty"`
}

// Evictions are the keys that all primaries have evicted recently.
type Evictions struct {
	Keys      uint64  `json:"keys"`
	Seconds   float64 `json:"seconds"` // the period, which ends now
	PerSecond float64 `json:"perSecond"`
	// Total counts from this instance's first reading. It does not fall when a primary restarts.
	Total uint64 `json:"-"`
}

// Share returns the used part of the limit, or 0 without one.
func (m Memory) Share() float64 {
	if m.MaxBytes == 0 {
		return 0
	}
	return float64(m.UsedBytes) / float64(m.MaxBytes)
}

// memoryReadings turns the servers' counters into recent evictions. The zero value is ready.
type memoryReadings struct {
	reading singleflight.Group

	mu      sync.Mutex
	latest  *Memory           // guarded by mu; nil if it is unknown
	readAt  time.Time         // guarded by mu
	counts  map[string]uint64 // guarded by mu; evicted_keys by server
	samples []evictionSample  // guarded by mu; oldest first
}

type evictionSample struct {
	at    time.Time
	total uint64
}

// Memory reads Redis's memory. It reports false for the embedded store, and if a primary does not
// answer or hides its used memory.
func (m *Monitor) Memory(ctx context.Context) (Memory, bool) {
	if m.opts.Config().Redis.Embedded() {
		return Memory{}, false
	}
	r := &m.memory
	_, _, _ = r.reading.Do("", func() (any, error) {
		if _, readAt := r.last(); time.Since(readAt) >= memoryMaxAge {
			servers, _ := m.opts.Redis.Info(context.WithoutCancel(ctx)) // the status reports an outage
			r.add(servers, time.Now())
		}
		return nil, nil
	})
	if latest, _ := r.last(); latest != nil {
		return *latest, true
	}
	return Memory{}, false
}

// RecentMemory is like Memory. If the previous reading is too old to tell when keys were evicted,
// it takes a second to count the present evictions.
func (m *Monitor) RecentMemory(ctx context.Context) (Memory, bool) {
	memory, ok := m.Memory(ctx)
	if e := memory.Evictions; e != nil && e.Keys > 0 && e.Seconds > maxEvictionPeriod.Seconds() && wait.Sleep(ctx, memoryMaxAge) {
		return m.Memory(ctx)
	}
	return memory, ok
}

func (r *memoryReadings) last() (*Memory, time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.latest, r.readAt
}

// expire makes the next caller read the servers again.
func (r *memoryReadings) expire() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.readAt = time.Time{}
}

// add records the INFO fields of each primary.
func (r *memoryReadings) add(servers []map[string]string, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.readAt = now
	r.latest = fullest(servers)
	if r.latest != nil {
		r.latest.Evictions = r.evictionsLocked(servers, now)
	}
}

func fullest(servers []map[string]string) (found *Memory) {
	for _, info := range servers {
		used, err := strconv.ParseInt(info["used_memory"], 10, 64)
		if err != nil {
			return nil
		}
		limit, err := strconv.ParseInt(info["maxmemory"], 10, 64)
		m := &Memory{UsedBytes: used, MaxBytes: limit, MaxUnknown: err != nil, Policy: info["maxmemory_policy"], Primaries: len(servers)}
		if found == nil || cmp.Or(cmp.Compare(m.Share(), found.Share()), cmp.Compare(used, found.UsedBytes)) > 0 {
			found = m
		}
	}
	return found
}

func (r *memoryReadings) evictionsLocked(servers []map[string]string, now time.Time) *Evictions {
	var total uint64
	if len(r.samples) > 0 {
		total = r.samples[len(r.samples)-1].total
	}
	counts := map[string]uint64{}
	for i, info := range servers {
		count, err := strconv.ParseUint(info["evicted_keys"], 10, 64)
		if err != nil {
			return nil
		}
		id := cmp.Or(info["run_id"], strconv.Itoa(i)) // a new primary brings a count of its own
		if before, known := r.counts[id]; known {
			total += count - min(count, before)
		}
		counts[id] = count
	}
	r.counts = counts
	for len(r.samples) > 1 && (now.Sub(r.samples[1].at) >= evictionWindow || now.Sub(r.samples[0].at) > maxEvictionPeriod) {
		r.samples = r.samples[1:]
	}
	r.samples = append(r.samples, evictionSample{now, total})
	e := &Evictions{Keys: total - r.samples[0].total, Seconds: now.Sub(r.samples[0].at).Seconds(), Total: total}
	e.PerSecond = float64(e.Keys) / max(e.Seconds, memoryMaxAge.Seconds())
	return e
}
