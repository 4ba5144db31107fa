package tenants

// A record is unreadable if it has another deploy.key or the format of a newer release. Such a line
// cannot be authenticated, so it may also be stray or forged. The rules are:
//
//  1. An instance that has found only unreadable records has the wrong key. It serves and writes nothing.
//  2. Any other instance refuses only exports, and changes of the tenants that those lines name.
//  3. Only the operator discards them.

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/cocache/cocache/host/internal/records"
	"github.com/cocache/cocache/host/problem"
)

const unreadableRemedy = "check this instance's deploy.key and release; if both are right, run cocache-run tenant discard-unreadable"

// authority returns the replica that all instances share, or the only one. It needs the turn.
func (s *store) authority() *replica {
	if s.redis != nil {
		return s.redis
	}
	return s.disk
}

// noteUnreadable publishes what the authoritative replica has read. It needs the turn.
func (s *store) noteUnreadable() {
	n := s.authority().foreign
	s.unreadable.Store(int64(n))
	s.wrongKey.Store(n > 0 && !s.keyProven)
}

func (s *store) checkKey() *problem.Problem {
	if !s.wrongKey.Load() {
		return nil
	}
	return refusal(http.StatusServiceUnavailable, "tenants-unavailable", "this instance can read none of the tenants' records; check its deploy.key and release")
}

// checkReadable refuses changes that may be based on an outdated record. It needs the turn.
func (s *store) checkReadable(proposed []record) *problem.Problem {
	for _, r := range proposed {
		if from := s.authority(); from != nil && r.Name != "" && from.foreignNames[r.Name] {
			return refusal(http.StatusConflict, "conflict", "tenant %s has a record that this instance cannot read; %s", r.Name, unreadableRemedy)
		}
	}
	return nil
}

// Unreadable describes the records that this instance cannot read, or returns "" if there are none.
// If all is set, it serves no tenant.
func (m *Manager) Unreadable() (reason string, all bool) {
	if refused := m.store.checkKey(); refused != nil {
		return refused.Detail, true
	}
	if n := m.store.unreadable.Load(); n > 0 {
		return fmt.Sprintf("%d of the tenants' records cannot be read; %s", n, unreadableRemedy), false
	}
	return "", false
}

// DiscardUnreadable removes the records that this instance cannot read. It needs force if that is all of them.
func (m *Manager) DiscardUnreadable(ctx context.Context, c Caller, force bool) (result Discarded, _ *problem.Problem) {
	if _, refused := m.config(); refused != nil {
		return result, refused
	}
	err := m.store.inTurn(ctx, func() error {
		if err := m.store.sync(ctx); err != nil {
			return unavailable(err)
		}
		if refused := c.Reauthorize(); refused != nil {
			return refused
		}
		if result.Discarded = int(m.store.unreadable.Load()); result.Discarded == 0 {
			return nil
		}
		if m.store.wrongKey.Load() && !force {
			return refusal(http.StatusConflict, "confirmation-required",
				"this instance can read none of the %d records, so its deploy.key is probably wrong; discarding all of them requires force", result.Discarded)
		}
		if err := m.store.authority().rewrite(ctx); err != nil && !errors.Is(err, records.ErrConflict) {
			return err
		}
		if m.store.unreadable.Load() > 0 {
			return refusal(http.StatusConflict, "conflict", "another instance has written records meanwhile; try again")
		}
		m.audit(c, "discard-unreadable", true, "records", result.Discarded)
		return nil
	})
	return result, explain(err)
}
