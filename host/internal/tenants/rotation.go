package tenants

// A tenant's record gets the new key when the store is configured. This file does the same for the
// deployments of idle tenants, and keeps the old key from being removed too early.

import (
	"context"
	"strings"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/records"
)

// Deployments holds the tenants' deployed code; *deploy.Manager implements it.
type Deployments interface {
	Resign(ctx context.Context, settings config.Deploy, namespace string) error
}

// Check refuses a configuration whose keys cannot read the existing records.
func (m *Manager) Check(ctx context.Context, cfg *config.Config) error {
	active := m.cfg.Load()
	if active == nil {
		return nil
	}
	refuse := func(path, message string) error {
		return &config.Error{Files: cfg.Files, Faults: []config.Fault{{Path: path, Message: message}}}
	}
	if old := active.Deploy.PreviousKey; m.isRotating(active.Deploy) && old != cfg.Deploy.PreviousKey && old != cfg.Deploy.Key {
		return refuse("deploy.previous-key", `is still needed for the tenants' deployments; wait for the log line "signed the tenants' deployments with the new key"`)
	}
	keys := newKeyring(records.Keys(cfg.Deploy))
	return m.store.inTurn(ctx, func() error {
		for _, e := range m.store.entries {
			if !keys.opens(e.stored) {
				return refuse("deploy.key", "the tenants' records need the key that is being replaced; set it as deploy.previous-key until every instance has the new key")
			}
		}
		return nil
	})
}

// isRotating reports whether deployments may lack the signature of the current key.
func (m *Manager) isRotating(settings config.Deploy) bool {
	done := m.resigned.Load()
	return settings.PreviousKey != "" && (done == nil || done.Key != settings.Key || done.PreviousKey != settings.PreviousKey)
}

// resignDeployments completes a rotation. After a failure, its next run starts again.
func (m *Manager) resignDeployments() {
	settings := m.cfg.Load().Deploy
	if !m.isRotating(settings) || m.Loading() {
		return
	}
	var deployable []*entry
	err := m.store.inTurn(m.ctx, func() error {
		for _, e := range m.store.entries {
			if strings.Contains(e.stored, `"deployable"`) {
				deployable = append(deployable, e)
			}
		}
		return nil
	})
	if err != nil {
		return
	}
	for _, e := range deployable {
		for name := range e.record().Namespaces {
			if m.opts.Deployments.Resign(m.ctx, settings, nsname.Name{Tenant: e.name, ID: e.id, Local: name}.Storage()) != nil {
				return // the Redis client logs it
			}
		}
	}
	m.resigned.Store(&settings)
	m.opts.Log.Info("signed the tenants' deployments with the new key", "tenants", len(deployable))
}
