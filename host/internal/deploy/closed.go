package deploy

// A follower restores its record when Redis loses it. This file does that for closed namespaces,
// which have no follower, so that an instance without a disk copy finds their code.

import (
	"context"
	"os"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/records"
	"github.com/cocache/cocache/runtime/l1"
)

// restoreRest is the shortest pause between two passes over the disk copies.
const restoreRest = 10 * time.Second

// Definitions provides the namespaces that have no follower while they are closed.
type Definitions interface {
	// Config returns the active configuration.
	Config() *config.Config
	// Namespace returns the one with the given storage name, if it still exists.
	Namespace(ctx context.Context, name string) (config.Namespace, bool)
}

// RestoreClosed makes the manager write its disk copies back whenever Redis may have lost data.
// It may be called once.
func (m *Manager) RestoreClosed(definitions Definitions) {
	m.restoreDue.notify() // it may have happened before the start
	m.startPolling()
	m.start(func() {
		for {
			select {
			case <-m.ctx.Done():
				return
			case <-m.restoreDue:
			}
			if err := m.restoreAll(definitions); err != nil {
				m.restoreDue.notify()
			}
			select {
			case <-m.ctx.Done():
			case <-time.After(restoreRest):
			}
		}
	})
}

// restoreAll returns an error only if Redis is unavailable.
func (m *Manager) restoreAll(definitions Definitions) error {
	copies, _ := os.ReadDir(records.Dir(definitions.Config().Deploy)) // there is none before the first deployment
	for _, dir := range copies {
		if _, err := m.follower(dir.Name()); err == nil {
			continue
		}
		ns, exists := definitions.Namespace(m.ctx, dir.Name())
		if !exists || !ns.Deployable() {
			continue
		}
		if err := m.NewFollower(definitions.Config(), ns, closedRuntime{}).sync(m.ctx); l1.Away(err) {
			return err
		}
	}
	return nil
}

// closedRuntime is that of a follower that is never started, and so only calls Running.
type closedRuntime struct{ Runtime }

func (closedRuntime) Running() Release { return Release{} }
