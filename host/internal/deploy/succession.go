package deploy

// This file separates a namespace from an earlier one with the same name. The predecessor's history
// moves to record.Former, where nothing runs or lists it. Package purge decides when that happens.

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/l1"
)

// reportPoll is how often reports are read while waiting for other instances.
const reportPoll = 50 * time.Millisecond

// ErrNothingToInherit is returned by Inherit if no history is set aside.
var ErrNothingToInherit = errors.New("there are no deployments to inherit: no earlier namespace left any, " +
	"or they were purged or replaced by a new deployment")

// History is what Redis and this instance's disk hold of a namespace's deployments. The namespace
// need not be configured.
type History struct {
	m      *Manager
	store  store
	disk   disk
	stored string // the record in Redis
	local  record // the disk copy
	record record // the latest of both
}

// History reads a namespace's deployments. It ignores records that settings cannot authenticate,
// because no instance with these settings would run them.
func (m *Manager) History(ctx context.Context, settings config.Deploy, namespace string) (*History, error) {
	h := &History{m: m, store: store{m.redis, namespace}, disk: newDisk(namespace, settings)}
	return h, h.read(ctx)
}

func (h *History) read(ctx context.Context) (err error) {
	if h.stored, err = get(ctx, h.m.redis, h.store.recordKey()); err != nil {
		return err
	}
	shared, _, _ := h.disk.signer.decode(h.stored)
	h.local, _ = h.disk.record()
	h.record, err = h.store.unlessPurged(ctx, h.disk.signer, merge(shared, h.local), shared.Revision)
	return err
}

// Empty reports whether there are no deployments.
func (h *History) Empty() bool { return len(h.record.History) == 0 }

// RanHere reports whether this instance's disk copy belongs to this history, rather than to that of
// an earlier namespace.
func (h *History) RanHere() bool {
	return Includes(h.record.History, h.local.live())
}

// RunsElsewhere reports whether another instance follows this history now. The report of a crashed
// instance stays for some heartbeats, so it waits until a report is renewed or all have expired.
func (h *History) RunsElsewhere(ctx context.Context) (bool, error) {
	first, err := h.otherReports(ctx)
	if err != nil || len(first) == 0 {
		return false, err
	}
	_ = announce(ctx, h.m.redis, h.store.namespace) // makes the followers report before their next heartbeat
	for {
		if !wait.Sleep(ctx, reportPoll) {
			return false, context.Cause(ctx)
		}
		now, err := h.otherReports(ctx)
		if err != nil || len(now) == 0 {
			return false, err
		}
		if slices.ContainsFunc(now, func(line string) bool { return !slices.Contains(first, line) }) {
			return true, nil
		}
	}
}

// otherReports returns the stored lines of other instances, which begin with their expiry.
func (h *History) otherReports(ctx context.Context) ([]string, error) {
	text, err := get(ctx, h.m.redis, h.store.reports().Key)
	return slices.DeleteFunc(strings.Split(text, "\n"), func(line string) bool {
		fields := strings.SplitN(line, " ", 4)
		return len(fields) < 4 || fields[2] == h.m.id
	}), err
}

// SetAside empties the history, and invalidates the values that its code has loaded.
func (h *History) SetAside(ctx context.Context) error {
	for range maxSwaps {
		if h.Empty() {
			return nil // another instance was faster
		}
		next := h.record.replaced(nil, h.record.History)
		swapped, err := h.store.swapRecord(ctx, h.stored, h.disk.signer.encode(next))
		if swapped {
			_ = h.disk.save(next) // the follower tries again, and logs a failure
			return nil
		}
		if err == nil {
			err = h.read(ctx)
		}
		if err != nil {
			return err
		}
	}
	return fmt.Errorf("%w: too many concurrent deployments", ErrConflict)
}

// replaced returns a successor of r with other histories, in a new generation.
func (r record) replaced(history, former []Deployment) record {
	now := uint64(time.Now().UnixMilli())
	return record{Revision: max(r.Revision+1, now), Generation: max(r.Generation+1, now), History: history, Former: former}
}

// Inherit makes the history that was set aside live again, and returns its latest deployment.
func (m *Manager) Inherit(ctx context.Context, namespace string) (Deployment, error) {
	f, err := m.follower(namespace)
	if err != nil {
		return Deployment{}, err
	}
	if refused := problem.OutsideHome(*m.region.Load()); refused != nil {
		return Deployment{}, refused
	}
	stored, err := f.readForUpdate(ctx)
	if err != nil {
		return Deployment{}, err
	}
	old := f.known()
	if len(old.Former) == 0 {
		return Deployment{}, ErrNothingToInherit
	}
	next := old.replaced(old.Former, nil)
	switch swapped, err := f.store.swapRecord(ctx, stored.text, f.settings.Load().disk.signer.encode(next)); {
	case err != nil:
		return Deployment{}, &UnavailableError{err}
	case !swapped:
		return Deployment{}, fmt.Errorf("%w: it has just changed; try again", ErrConflict)
	}
	f.update(func(s *state) { s.record = merge(next, s.record) })
	f.awaitActivation(ctx)
	return next.live(), nil
}

// Hold makes a namespace's deployments unknown until Release is called: its follower uses neither
// Redis nor the disk copy. The reason is the failure of Redis that left the namespace's origin open.
func (m *Manager) Hold(namespace string, reason *l1.Error) { m.held.Store(namespace, reason) }

// Release ends a Hold, if there is one.
func (m *Manager) Release(namespace string) {
	if _, held := m.held.LoadAndDelete(namespace); held {
		if f, err := m.follower(namespace); err == nil {
			f.wake(urgent)
		}
	}
}

// holdError returns the reason of a Hold, or nil.
func (m *Manager) holdError(namespace string) error {
	reason, _ := m.held.Load(namespace)
	err, _ := reason.(error)
	return err
}
