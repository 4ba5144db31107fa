package failover

import (
	"context"
	"maps"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
)

// MaxBytes limits the remembered writes of all caches of one client.
const MaxBytes = 16 << 20

// concurrentRepeaters lets the caches share round trips, because each serves old values until its turn.
const concurrentRepeaters = 1024

// Repeater sends a cache's writes again, and sweeps the cache if sweep is set. It returns the
// writes that it should be given again at the next check.
type Repeater func(ctx context.Context, writes []Write, sweep bool) (again []Write)

// Memory holds the logs of one client. The zero value is ready to use.
type Memory struct {
	mu       sync.Mutex
	started  map[*Log]bool // guarded by mu
	written  map[*Log]bool // guarded by mu; the started logs that hold anything
	bytes    int           // guarded by mu
	lastLoss time.Time     // guarded by mu; when one was last detected
}

// Log remembers the recent writes of one cache, from Start until Stop. It is safe for concurrent
// use, and a nil Log remembers nothing.
type Log struct {
	memory    *Memory
	transient bool           // Monitor.SweepTransient covers it
	repeating sync.WaitGroup // the Repeater is running

	// The rest is guarded by memory.mu.
	repeat  Repeater
	cancel  context.CancelFunc // of the running Repeater
	records []record           // in the order of their acknowledgement
	bytes   int
	// horizon is the time of the last write that only a sweep can repeat: a sweep, or one that
	// was discarded for lack of memory. It is zero if there is none in the Window.
	horizon  time.Time
	due      []Write // to be repeated
	sweepDue bool
}

// NewLog returns a log that has yet to Start, or nil if m is.
func (m *Memory) NewLog() *Log {
	if m == nil {
		return nil
	}
	return &Log{memory: m}
}

// NewTransientLog is like NewLog. A loss of unknown age does not make its Repeater sweep, because
// Monitor.SweepTransient does that.
func (m *Memory) NewTransientLog() *Log {
	l := m.NewLog()
	if l != nil {
		l.transient = true
	}
	return l
}

// Start begins to remember writes. It must never be called for a store, where a repeated write
// would destroy the only copy of a later value.
func (l *Log) Start(repeat Repeater) {
	if l == nil {
		return
	}
	m := l.memory
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.started == nil {
		m.started, m.written = map[*Log]bool{}, map[*Log]bool{}
	}
	m.started[l], l.repeat = true, repeat
}

// Stop forgets all writes. When it returns, the Repeater is not running and is not called again.
func (l *Log) Stop() {
	if l == nil {
		return
	}
	m := l.memory
	m.mu.Lock()
	l.discard(len(l.records))
	l.repeat, l.horizon, l.due, l.sweepDue = nil, time.Time{}, nil, false
	delete(m.started, l)
	delete(m.written, l)
	if l.cancel != nil {
		l.cancel()
	}
	m.mu.Unlock()
	l.repeating.Wait()
}

// Add remembers a write that was sent at the given time and has just been acknowledged.
func (l *Log) Add(sent time.Time, w Write) {
	l.change(func(m *Memory, now time.Time) {
		w.Key = strings.Clone(w.Key) // it may be part of a large request
		// The old primary may have acknowledged this write after the others were marked as lost.
		if !sent.After(m.lastLoss) {
			l.due = append(l.due, compact([]record{{Write: w}})...)
		}
		r := record{w, sent, now}
		l.records, l.bytes, m.bytes = append(l.records, r), l.bytes+r.size(), m.bytes+r.size()
		for m.bytes > MaxBytes {
			m.shrinkLargest()
		}
	})
}

// Empty reports whether the log remembers nothing, so that Stop would lose nothing.
func (l *Log) Empty() bool {
	if l == nil {
		return true
	}
	l.memory.mu.Lock()
	defer l.memory.mu.Unlock()
	return !l.memory.written[l]
}

// AddSweep remembers that the whole cache has just been invalidated.
func (l *Log) AddSweep() {
	l.change(func(_ *Memory, now time.Time) { l.horizon = now })
}

// change calls add under the lock, unless the log is stopped.
func (l *Log) change(add func(m *Memory, now time.Time)) {
	if l == nil {
		return
	}
	m := l.memory
	m.mu.Lock()
	defer m.mu.Unlock()
	if l.repeat != nil {
		m.written[l] = true
		add(m, time.Now())
	}
}

// shrinkLargest discards the older half of the largest log, so that a cache that writes a lot
// does not cause a sweep of the others.
func (m *Memory) shrinkLargest() {
	l := slices.MaxFunc(slices.Collect(maps.Keys(m.written)), func(a, b *Log) int { return a.bytes - b.bytes })
	n := (len(l.records) + 1) / 2
	if last := l.records[n-1].acked; last.After(l.horizon) {
		l.horizon = last
	}
	l.discard(n)
}

// discard removes the oldest n records.
func (l *Log) discard(n int) {
	for i := range n {
		size := l.records[i].size()
		l.bytes, l.memory.bytes = l.bytes-size, l.memory.bytes-size
	}
	if l.records = slices.Delete(l.records, 0, n); len(l.records) <= cap(l.records)/4 {
		l.records = append([]record(nil), l.records...)
	}
}

// countBefore returns the number of records that were acknowledged before t.
func (l *Log) countBefore(t time.Time) int {
	return sort.Search(len(l.records), func(i int) bool { return !l.records[i].acked.Before(t) })
}

// forget discards what was acknowledged before t.
func (m *Memory) forget(t time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for l := range m.written {
		if l.discard(l.countBefore(t)); l.horizon.Before(t) {
			l.horizon = time.Time{}
		}
		if len(l.records) == 0 && l.horizon.IsZero() && !l.isDue() {
			delete(m.written, l)
		}
	}
}

func (l *Log) isDue() bool { return len(l.due) > 0 || l.sweepDue }

// markLost makes the writes since the given time due. It returns how many there are, and how many
// logs need a sweep of their own.
func (m *Memory) markLost(since time.Time, sweepAll bool) (writes, sweeps int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.lastLoss = time.Now()
	if sweepAll {
		maps.Copy(m.written, m.started)
	}
	for l := range m.written {
		l.due = append(l.due, compact(l.records[l.countBefore(since):])...)
		writes += len(l.due)
		forgotten := !l.horizon.IsZero() && !l.horizon.Before(since)
		if sweepAll && !l.transient || forgotten {
			l.sweepDue = true
			sweeps++
		}
	}
	return writes, sweeps
}

// repeatDue calls the Repeater of each log that has something due.
func (m *Memory) repeatDue(ctx context.Context) {
	m.mu.Lock()
	logs := slices.DeleteFunc(slices.Collect(maps.Keys(m.written)), func(l *Log) bool { return !l.isDue() })
	m.mu.Unlock()
	var repeaters errgroup.Group
	repeaters.SetLimit(concurrentRepeaters)
	for _, l := range logs {
		repeaters.Go(func() error {
			l.repeatDue(ctx)
			return nil
		})
	}
	_ = repeaters.Wait() // none returns an error
}

func (l *Log) repeatDue(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var repeat Repeater
	var writes []Write
	var sweep bool
	l.change(func(*Memory, time.Time) {
		repeat, writes, sweep = l.repeat, l.due, l.sweepDue
		l.due, l.sweepDue, l.cancel = nil, false, cancel
		l.repeating.Add(1)
	})
	if repeat == nil {
		return
	}
	defer l.repeating.Done()
	again := repeat(ctx, writes, sweep)
	l.change(func(*Memory, time.Time) { l.due = append(l.due, again...) })
}
