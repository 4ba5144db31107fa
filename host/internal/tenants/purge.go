package tenants

// This file removes the data of deleted tenants and dropped namespaces:
//
//  1. The change lists them in the tenant's record.
//  2. Every instance closes them, deletes its disk copies, and reports that.
//  3. When all have, the first instance of the list deletes their keys from Redis.
//  4. It removes them from the record.
//
// Each step can be repeated, and only the record says what remains to be done. An instance that
// misses the removal lists them again when it returns (see merge).

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/purge"
	"github.com/cocache/cocache/host/internal/records"
	"github.com/cocache/cocache/runtime/notice"
)

const (
	purgeInterval = 100 * time.Millisecond
	// purgeWait is how long a request waits for the purge that it has caused.
	purgeWait = 10 * time.Second
)

// selections returns the data that a record wants removed.
func (r record) selections() (all []purge.Selection) {
	if r.Deleted {
		return []purge.Selection{purge.Prefix(nsname.Prefix(r.Name, r.ID))}
	}
	for _, name := range r.Purge {
		all = append(all, purge.Name(nsname.Name{Tenant: r.Name, ID: r.ID, Local: name}.Storage()))
	}
	return all
}

func hasFinishedPurge(old, r record) bool {
	return slices.ContainsFunc(old.Purge, func(name string) bool { return !slices.Contains(r.Purge, name) })
}

// settler returns the task that takes steps 2 to 4.
func (m *Manager) settler() func() {
	var failures notice.Notice
	return func() {
		changes := m.store.takeChanges()
		for _, r := range changes.removals {
			if err := m.release(r); err != nil && m.ctx.Err() == nil {
				m.opts.Log.Error("cannot delete the disk copies of a tenant's removed namespaces", "tenant", r.Name, "error", err)
			}
		}
		if m.ctx.Err() != nil {
			return
		}
		if *m.settled.Load() != changes.position {
			_ = m.save(m.ctx) // a failure is logged and retried
			m.settled.Store(&changes.position)
			notify(m.reportDue)
		}
		if err := m.purgeSettled(); err != nil && m.ctx.Err() == nil && failures.Due() {
			m.opts.Log.Warn("failed to delete a tenant's data; retrying", "error", err)
		}
	}
}

// release is step 2.
func (m *Manager) release(r record) error {
	if err := m.opts.Registry.AwaitClosed(m.ctx, r.Name); err != nil {
		return err
	}
	var errs []error
	for _, selection := range r.selections() {
		_, err := m.opts.Purger.PurgeLocal(selection)
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// purgeSettled takes steps 3 and 4 for the records that every instance has settled.
func (m *Manager) purgeSettled() error {
	waiting := map[*entry]records.Position{}
	err := m.store.inTurn(m.ctx, func() error {
		for _, e := range m.store.purges {
			if m.store.isSettled(e) {
				waiting[e] = m.store.endOf(e)
			}
		}
		return nil
	})
	if err != nil || len(waiting) == 0 {
		return err
	}
	reports, err := m.reports(m.ctx)
	if err != nil || reports[0].ID != m.opts.ID {
		return err
	}
	var errs []error
	for e, end := range waiting {
		if allSettled(reports, end) {
			errs = append(errs, m.purge(e))
		}
	}
	return errors.Join(errs...)
}

// isSettled reports whether Redis has the entry, and this instance has taken its removals for step 2.
func (s *store) isSettled(e *entry) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return (s.redis == nil || s.redis.isCurrent()) && !slices.ContainsFunc(s.changes.removals, func(r record) bool { return r.ID == e.id })
}

func (m *Manager) purge(e *entry) error {
	ctx, cancel := context.WithCancel(m.ctx)
	defer cancel()
	m.purging.Store(e.id, cancel)
	defer m.purging.Delete(e.id)
	// Earlier purges may have taken long, and a name that has been used again must not be purged.
	current := false
	if err := m.store.inTurn(ctx, func() error {
		err := m.store.sync(ctx)
		current = m.store.entries[e.id] == e
		return err
	}); err != nil || !current {
		return err
	}
	purged, entries := e.record(), 0
	if purged.Deleted {
		if err := m.opts.Usage.Delete(ctx, purged.Name, purged.ID); err != nil {
			return err
		}
	}
	for _, selection := range purged.selections() {
		report, err := m.opts.Purger.Purge(ctx, selection)
		if entries += report.Entries; err != nil {
			return err
		}
	}
	err := m.store.commit(m.ctx, func() ([]record, error) {
		r := m.store.entries[e.id].record().next()
		if r.Deleted != purged.Deleted || !r.needsPurge() {
			return nil, nil
		}
		if r.Purge = slices.DeleteFunc(r.Purge, func(name string) bool { return slices.Contains(purged.Purge, name) }); r.Deleted {
			r.Name, r.Purge = "", nil
		}
		return []record{r}, nil
	})
	if err == nil {
		m.opts.Log.Info("deleted a tenant's data", "tenant", purged.Name, "namespaces", purged.Purge, "entries", entries)
	}
	return err
}

func allSettled(reports []report, end records.Position) bool {
	return !slices.ContainsFunc(reports, func(r report) bool { return !covers(r.Settled, end) })
}

// awaitPurge reports whether the tenant's removed data is gone within purgeWait. It also waits for
// the instances to save the final record, since the previous one has the removed names.
func (m *Manager) awaitPurge(ctx context.Context, id string) (purged bool) {
	ctx, cancel := context.WithTimeout(ctx, purgeWait)
	defer cancel()
	for notify(m.purgeDue); ctx.Err() == nil && m.ctx.Err() == nil; time.Sleep(reportPause) {
		_ = m.store.inTurn(ctx, func() error { // fails only if ctx has ended
			purged = m.store.purges[id] == nil
			return nil
		})
		if purged {
			if reports, err := m.reports(ctx); err != nil || allSettled(reports, m.endOf(ctx, id)) {
				_ = m.save(ctx) // a failure is logged and retried
				break
			}
		}
	}
	return purged
}
