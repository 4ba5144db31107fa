// Package fleetstats adds up the recent traffic and errors of all instances, and keeps an hour of
// history, for the admin page.
//
// It keeps four rules:
//
//  1. Instances never call each other. Each writes one expiring report to Redis, and the instance
//     that is asked reads those of the roster.
//  2. A report omits idle namespaces, so its cost does not grow with their number.
//  3. A report has counts and histograms. Ratios and percentiles are computed after they are added.
//  4. Reports are only informational. Without Redis, the view has this instance alone and says so.
package fleetstats

import (
	"cmp"
	"context"
	"encoding/json"
	"iter"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/cocache/cocache/host/internal/diagnosis/answers"
	"github.com/cocache/cocache/host/internal/diagnosis/originstats"
	"github.com/cocache/cocache/host/internal/fleet/records"
	"github.com/cocache/cocache/host/internal/fleet/roster"
	"github.com/cocache/cocache/host/telemetry/figures"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/diagnosis/cause"
	"github.com/cocache/cocache/runtime/diagnosis/keystats"
)

const (
	reportInterval = 5 * time.Second
	reportTTL      = 3 * reportInterval
	windowLength   = time.Minute
	// eventRetention is how long a failed load or a deployment keeps an idle namespace in the report.
	eventRetention = time.Hour
	// maxReported limits the namespaces in a report. Those with errors come first, then the busiest.
	maxReported = 500
	// snapshotMaxAge limits the work that open pages cause, however many there are.
	snapshotMaxAge = time.Second
)

var (
	writeReport = records.UrgentSetter("activity-write", reportTTL)
	readReport  = records.Getter("activity-read")
)

// Health is the state of an instance.
type Health struct {
	Status       string `json:"status,omitempty"` // as in /readyz
	Reason       string `json:"reason,omitempty"`
	ReloadFailed bool   `json:"reloadFailed,omitempty"`
	// MemoryBudget is nil for an instance without a report.
	MemoryBudget *MemoryBudget `json:"memoryBudget,omitempty"`
}

// Deployment is the live deployment of a namespace, as one instance knows it.
type Deployment struct {
	Version    uint64    `json:"version"`
	Time       time.Time `json:"time,omitzero"`
	Token      string    `json:"token,omitempty"`
	RollbackTo *uint64   `json:"rollbackTo,omitempty"`
	Error      string    `json:"error,omitempty"` // why the instance does not run it
}

// Description is the part of a namespace's state that is not counted.
type Description struct {
	Name       string           `json:"name"`
	Type       string           `json:"type"`
	Engine     string           `json:"engine,omitempty"`
	LastError  *figures.Failure `json:"lastError,omitempty"`
	Deployment *Deployment      `json:"deployment,omitempty"`
	StartError string           `json:"startError,omitempty"` // why the loader cannot start
}

// Sample is the current state of an open namespace, whose Name is its storage name.
type Sample struct {
	Description
	// Serial is unique, and changes when the counters restart from zero.
	Serial   uint64
	Figures  figures.Figures
	Answers  figures.Answers
	Causes   cause.Counts
	KeyStats *keystats.Summary // may be nil
	// ReadFigures is set instead of Figures if they have probably not changed. Reading them costs CPU
	// time, so it is called only once in a while.
	ReadFigures func() figures.Figures

	// These are the results of originstats.Meter.Recent.
	Origins     []originstats.Row
	SlowestLoad float32
	Circumstances
}

// Circumstances can explain a namespace's figures.
type Circumstances struct {
	// See the methods of originstats.Meter with these names.
	Lockout       *originstats.Lockout `json:"lockout,omitempty"`
	LoaderStarted bool                 `json:"loaderStarted,omitempty"`
	// LastEviction outlasts the minute, because a quiet cache evicts less often than that.
	LastEviction *figures.Eviction `json:"lastEviction,omitempty"`
}

// reading is what a report needs of a namespace's figures.
type reading struct {
	usage // whose activity is the total since the namespace was opened
	at    time.Time
}

// next returns the reading of a sample. last is the one before, or zero.
func (last reading) next(s *Sample, now time.Time) reading {
	if s.ReadFigures != nil {
		if now.Sub(last.at) < windowLength && last.PendingInvalidations+last.OpenCircuits == 0 {
			return last
		}
		s.Figures = s.ReadFigures()
	}
	f := s.Figures
	return reading{usage{activityOf(f, s.Answers), f.L2.Bytes, f.Invalidations.Pending, f.Loads.OpenCircuits, s.SlowestLoad}, now}
}

// Source describes this instance, and finds the others.
type Source interface {
	Health(ctx context.Context) Health
	Samples() iter.Seq[Sample]
	// Members returns the instances, with Self set on this one. With an error, it returns only this one.
	Members(ctx context.Context) ([]roster.Instance, error)
}

// report is what an instance stores in Redis.
type report struct {
	Health
	Seconds    float64           `json:"seconds"` // the period of all counts
	Total      usage             `json:"total"`   // includes the omitted namespaces
	Namespaces []namespaceReport `json:"namespaces,omitempty"`
	Omitted    int               `json:"omitted,omitempty"` // active namespaces beyond maxReported
	// Owners have the errors that concern no namespace. Their names are scopes of answers.ByScope.
	Owners []namespaceReport `json:"owners,omitempty"`

	RedisSeconds float32 `json:"redisSeconds,omitempty"` // of a round trip
}

type usage struct {
	activity
	MemoryBytes          int64 `json:"memoryBytes,omitempty"`
	PendingInvalidations int   `json:"pendingInvalidations,omitempty"`
	OpenCircuits         int   `json:"openCircuits,omitempty"`

	SlowestLoad float32 `json:"slowestLoad,omitempty"` // in seconds; see loadBound
}

func (u usage) plus(v usage) usage {
	return usage{u.activity.plus(v.activity), u.MemoryBytes + v.MemoryBytes, u.PendingInvalidations + v.PendingInvalidations, u.OpenCircuits + v.OpenCircuits,
		max(u.loadBound(), v.loadBound())}
}

type namespaceReport struct {
	Description
	usage
	KeyStats *keystats.Summary `json:"keyStats,omitempty"`
	Origins  []originstats.Row `json:"origins,omitempty"`
	Causes   cause.Counts      `json:"causes,omitempty"`

	Circumstances
	ErrorCounts answers.Counts `json:"errors,omitempty"`
}

// priority is 2 for a namespace with a problem, 1 for another that belongs in a report, and otherwise 0.
func (n *namespaceReport) priority(now time.Time) int {
	switch {
	case n.LastError != nil, n.StartError != "", n.Deployment != nil && n.Deployment.Error != "", n.failedRequests()+n.FailedWrites > 0, n.PendingInvalidations+n.OpenCircuits > 0:
		return 2
	case n.activity != activity{}, n.Causes != nil, n.ErrorCounts != nil, n.Deployment != nil && now.Sub(n.Deployment.Time) < eventRetention:
		return 1
	}
	return 0
}

// Monitor publishes this instance's report, and reads those of the others. It is safe for concurrent use.
type Monitor struct {
	// KeyStats is advanced with each report. It may be nil, and must be set before Run.
	KeyStats      *keystats.Sampler
	samplesCursor string // belongs to Run
	// Errors are those of this instance's clients. It must be set before Run.
	Errors *answers.Counter

	redis  records.Redis
	id     string
	source Source

	mu         sync.Mutex
	window     window             // guarded by mu
	readings   map[uint64]reading // guarded by mu; by Sample.Serial; replaced, never modified
	roundTrips roundTrips         // guarded by mu

	reading singleflight.Group
	latest  atomic.Pointer[Snapshot]
	refused atomic.Bool // Redis did not store the latest report

	history history
}

// New returns the monitor of the instance with the given ID. Without redis, it publishes nothing.
func New(redis records.Redis, id string, source Source) *Monitor {
	now := time.Now()
	return &Monitor{Errors: new(answers.Counter), redis: redis, id: id, source: source, window: window{sampled: now},
		history: history{redis: redis, id: id, number: minuteOf(now), unsent: map[int64]*minute{}}}
}

// Run publishes reports until ctx ends.
func (m *Monitor) Run(ctx context.Context) {
	ticker := time.NewTicker(reportInterval)
	defer ticker.Stop()
	for {
		m.publish(ctx)
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

func (m *Monitor) publish(ctx context.Context) {
	m.advanceKeyStats(ctx)
	r, now := m.measure(true), time.Now()
	if m.redis == nil {
		return
	}
	r.Health = m.source.Health(ctx)
	r.Namespaces = slices.DeleteFunc(r.Namespaces, func(n namespaceReport) bool { return n.priority(now) == 0 })
	if len(r.Namespaces) > maxReported {
		slices.SortFunc(r.Namespaces, func(a, b namespaceReport) int {
			return cmp.Or(cmp.Compare(b.priority(now), a.priority(now)), cmp.Compare(b.Reads+b.Writes, a.Reads+a.Writes))
		})
		r.Namespaces, r.Omitted = r.Namespaces[:maxReported], len(r.Namespaces)-maxReported
	}
	if text, err := json.Marshal(r); err == nil { // only a time outside the years 0 to 9999 fails
		began := time.Now()
		m.refused.Store(writeReport(ctx, m.redis, records.Activity.Key(m.id), string(text)) != nil) // repeated at the next tick
		m.mu.Lock()
		m.roundTrips.add(time.Since(began))
		m.mu.Unlock()
	}
	m.history.send(ctx)
}

// measure returns a report with all open namespaces. With endPeriod, it also advances the window
// and the history.
func (m *Monitor) measure(endPeriod bool) *report {
	r, now := new(report), time.Now()
	var ids []uint64
	m.mu.Lock()
	earlier := m.readings
	m.mu.Unlock()
	counted, readings := map[uint64]activity{}, make(map[uint64]reading, len(earlier))
	for s := range m.source.Samples() {
		if s.LastError != nil && now.Sub(s.LastError.At) >= eventRetention {
			s.LastError = nil
		}
		read := earlier[s.Serial].next(&s, now)
		readings[s.Serial] = read
		if read.activity != (activity{}) {
			counted[s.Serial] = read.activity
		}
		ids = append(ids, s.Serial)
		r.Namespaces = append(r.Namespaces, namespaceReport{s.Description, read.usage, s.KeyStats, s.Origins, s.Causes, s.Circumstances, nil})
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	m.readings = readings
	r.RedisSeconds = m.roundTrips.median()
	errors := m.Errors.Read(endPeriod)
	if endPeriod {
		grown, grownByName := m.window.advance(now, counted, errors), map[string]activity{}
		for i, id := range ids {
			m.history.record(now, &r.Namespaces[i], grown[id])
			if name := r.Namespaces[i].Name; errors[name] != nil {
				grownByName[name] = grown[id]
			}
		}
		m.history.recordRefusals(errors, grownByName)
		errors = answers.ByScope{} // the window has them now
		m.history.advance(now, r.RedisSeconds)
	}
	r.Seconds = max(now.Sub(m.window.start()).Seconds(), 1)
	for i, id := range ids {
		r.Namespaces[i].activity = m.window.recent(id, counted[id])
		r.Total = r.Total.plus(r.Namespaces[i].usage)
	}
	errors.Add(m.window.errors())
	r.addErrors(errors)
	return r
}

// Snapshot is the reports of all instances at one time. It is immutable.
type Snapshot struct {
	taken     time.Time
	members   []roster.Instance
	reports   []*report // by index in members; nil if the instance has none
	localOnly bool
	refused   bool
}

// Snapshot returns this instance's current state and the latest reports of the others. Each Redis
// command in it is bounded by the command timeout.
func (m *Monitor) Snapshot(ctx context.Context) *Snapshot {
	s, _, _ := m.reading.Do("", func() (any, error) {
		if s := m.latest.Load(); s == nil || time.Since(s.taken) >= snapshotMaxAge {
			m.latest.Store(m.read(context.WithoutCancel(ctx))) // other callers share the result
		}
		return m.latest.Load(), nil
	})
	return s.(*Snapshot)
}

func (m *Monitor) read(ctx context.Context) *Snapshot {
	members, err := m.source.Members(ctx)
	s := &Snapshot{members: members, reports: make([]*report, len(members)), localOnly: err != nil}
	s.refused = err == nil && m.refused.Load()
	var others []int
	for i, member := range members {
		if member.Self {
			s.reports[i] = m.measure(false)
			s.reports[i].Health = m.source.Health(ctx)
		} else if m.redis != nil {
			others = append(others, i)
		}
	}
	_ = wait.All(others, func(i int) error { // the view marks an instance without a readable report
		text, err := readReport(ctx, m.redis, records.Activity.Key(members[i].ID))
		if r := new(report); err == nil && json.Unmarshal([]byte(text), r) == nil && r.Seconds >= 1 {
			s.reports[i] = r
		}
		return nil
	})
	s.taken = time.Now()
	return s
}
