package deploy

// A generation hides entries only from the processes that know it. A Go program that shares the cache does not, and
// neither does an instance that cannot read the record. A sweep therefore follows each rise of a generation (I24).

import (
	"context"

	"github.com/cocache/cocache/host/internal/records"
	"github.com/cocache/cocache/internal/wait"
)

// SweepWith sets the function that invalidates all keys of a namespace in this region.
func (m *Manager) SweepWith(sweep func(ctx context.Context, namespace string)) { m.sweep.Store(&sweep) }

// sweepHidden sweeps a namespace whose generation has just risen, once no instance fills with the old code (I40).
func (m *Manager) sweepHidden(namespace string) {
	if sweep := m.sweep.Load(); sweep != nil {
		wait.Sleep(context.Background(), records.MaxLag) // a shutdown waits too
		(*sweep)(m.ctx, namespace)
	}
}
