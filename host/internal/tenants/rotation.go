package tenants

// A tenant's record gets the new key when the store is configured. This file does the same for the
// deployments of idle tenants, and keeps the old key from being removed too early.

import (
	"context"
	"slices"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/catalog"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/runtime/l1"
	"github.com/cocache/cocache/runtime/notice"
)

// Deployments holds the tenants' deployed code; *deploy.Manager implements it.
type Deployments interface {
	Resign(ctx context.Context, settings config.Deploy, namespace string) error
}

// Check refuses a configuration whose keys cannot read the existing records.
func (m *Manager) Check(ctx context.Context, cfg *config.Config) error {
	active := m.catalog.Config()
	if active == nil {
		return nil
	}
	if old := active.Deploy.PreviousKey; m.isRotating(active.Deploy) && old != cfg.Deploy.PreviousKey && old != cfg.Deploy.Key {
		return &config.Error{Files: cfg.Files, Faults: []config.Fault{{Path: "deploy.previous-key",
			Message: `is still needed for the tenants' deployments; wait for the log line "signed the tenants' deployments with the new key"`}}}
	}
	return m.catalog.CheckKeys(ctx, cfg)
}

// isRotating reports whether deployments may lack the signature of the current key.
func (m *Manager) isRotating(settings config.Deploy) bool {
	done := m.resigned.Load()
	return settings.PreviousKey != "" && (done == nil || done.Key != settings.Key || done.PreviousKey != settings.PreviousKey)
}

// Rotating reports whether the tenants' deployments may still need deploy.previous-key.
func (m *Manager) Rotating() bool {
	cfg := m.catalog.Config()
	return cfg != nil && m.isRotating(cfg.Deploy)
}

// resigner returns the task that completes a rotation. Each run repeats what has failed before.
func (m *Manager) resigner() func() {
	var (
		listedFor config.Deploy
		pending   []string
		failures  notice.Notice
	)
	return func() {
		settings := m.catalog.Config().Deploy
		if _, wrongKey := m.catalog.Unreadable(); !m.isRotating(settings) || m.catalog.Loading() || wrongKey {
			listedFor = config.Deploy{}
			return
		}
		if listedFor != settings {
			var err error
			if pending, err = m.storageNames(); err != nil {
				return
			}
			listedFor = settings
		}
		var last error
		pending = slices.DeleteFunc(pending, func(namespace string) bool {
			if l1.Away(last) || m.ctx.Err() != nil {
				return false
			}
			err := m.opts.Deployments.Resign(m.ctx, settings, namespace)
			if err != nil {
				last = err
			}
			return err == nil
		})
		if len(pending) == 0 {
			pending = nil
			m.resigned.Store(&settings)
			m.opts.Log.Info("signed the tenants' deployments with the new key")
		} else if m.ctx.Err() == nil && failures.Due() {
			m.opts.Log.Warn("some deployments still need deploy.previous-key; retrying", "namespaces", len(pending), "error", last)
		}
	}
}

// storageNames returns all namespaces, because one that is not deployable now may have a history.
func (m *Manager) storageNames() (names []string, _ error) {
	var entries []*catalog.Entry
	err := m.catalog.View(m.ctx, func(t catalog.Turn) { entries = slices.Collect(t.Entries()) })
	for _, e := range entries {
		for name := range e.Record().Namespaces {
			names = append(names, nsname.Name{Tenant: e.Name, ID: e.ID, Local: name}.Storage())
		}
	}
	return names, err
}
