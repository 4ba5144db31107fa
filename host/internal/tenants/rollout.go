package tenants

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cocache/cocache/host/internal/records"
	"github.com/cocache/cocache/host/internal/roster"
)

const (
	reportInterval = 2 * time.Second
	// reportTTL is how long a purge waits for an instance that was killed.
	reportTTL = 3 * reportInterval
	// reportPause limits the reports of an instance that sees many changes.
	reportPause = 20 * time.Millisecond
	// withdrawTimeout bounds the delay that an unreachable Redis adds to a shutdown.
	withdrawTimeout = 200 * time.Millisecond
)

// report tells how far an instance has followed the log in Redis.
type report struct {
	ID      string           `json:"id"`
	Host    string           `json:"host"`
	Applied records.Position `json:"applied"`
	// Settled is the position up to which it has also closed the removed namespaces, deleted its
	// disk copies of them, and saved the records.
	Settled records.Position `json:"settled"`
}

// covers reports whether an instance at one position has read up to another.
func covers(at, wanted records.Position) bool {
	return at.Version == wanted.Version && at.Offset >= wanted.Offset
}

// endOf returns the position in Redis after the line of an entry. It needs the store's turn.
func (s *store) endOf(e *entry) records.Position {
	if s.redis == nil {
		return records.Position{}
	}
	line := e.copies[s.redis.slot]
	return records.Position{Version: s.redis.log.Position().Version, Offset: line.Offset + line.Size}
}

func (m *Manager) ownReport() report {
	return report{ID: m.opts.ID, Host: m.opts.Host, Applied: m.store.position(), Settled: *m.settled.Load()}
}

func (m *Manager) reportStore() roster.Reports[report] {
	return roster.Reports[report]{Redis: m.opts.Redis, Key: records.TenantReports.Key()}
}

func (m *Manager) publishReports() {
	m.every(reportInterval, m.reportDue, func() {
		_ = m.reportStore().Publish(m.ctx, m.opts.ID, m.ownReport(), reportTTL) // repeated at the next tick
		time.Sleep(reportPause)
	})
	ctx, cancel := context.WithTimeout(context.WithoutCancel(m.ctx), withdrawTimeout)
	defer cancel()
	_ = m.reportStore().Withdraw(ctx, m.opts.ID) // otherwise the report expires
}

// reports returns the instances in order. It includes this one even with an error.
func (m *Manager) reports(ctx context.Context) (all []report, err error) {
	if m.opts.Redis != nil {
		all, err = m.reportStore().Read(ctx)
	}
	all = append(slices.DeleteFunc(all, func(r report) bool { return r.ID == m.opts.ID }), m.ownReport())
	slices.SortFunc(all, func(a, b report) int { return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(a.ID, b.ID)) })
	return all, err
}

// rollout tells which instances have read the log up to a position.
func (m *Manager) rollout(ctx context.Context, wanted records.Position) Rollout {
	reports, err := m.reports(ctx)
	rollout := Rollout{Complete: err == nil}
	for _, r := range reports {
		current := covers(r.Applied, wanted)
		rollout.Instances = append(rollout.Instances, Instance{ID: r.ID, Host: r.Host, Current: current})
		rollout.Complete = rollout.Complete && current
	}
	return rollout
}
