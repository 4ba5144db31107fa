package failover

// This file tells which primaries have had an instance's writes, and whether they answer (I46).

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strings"
)

// primaries is the result of a check.
type primaries struct {
	digest     string
	isComplete bool // all have answered
}

// Primaries returns a word that changes with any primary's history of writes, after the loss was reported. It is ""
// until a primary has answered, and "unknown" if none identifies itself. It may be called beside Run.
func (m *Monitor) Primaries() string {
	if p := m.primaries.Load(); p != nil {
		return p.digest
	}
	return ""
}

// Verify reports whether all primaries have answered the last check, and answer a new one before ctx ends.
func (m *Monitor) Verify(ctx context.Context) bool {
	if p := m.primaries.Load(); p == nil || !p.isComplete {
		return false
	}
	answer := make(chan bool, 1)
	select {
	case m.Requests <- answer:
	case <-ctx.Done():
	}
	select {
	case isComplete := <-answer:
		return isComplete
	case <-ctx.Done():
		return false
	}
}

func (m *Monitor) publishPrimaries(isComplete bool) {
	if m.primaries.Load() == nil && len(m.detector.available) == 0 {
		return
	}
	digest := "unknown"
	if ids := slices.Sorted(maps.Keys(m.detector.histories)); len(ids) > 0 {
		sum := sha256.Sum256([]byte(strings.Join(ids, " ")))
		digest = hex.EncodeToString(sum[:8])
	}
	m.primaries.Store(&primaries{digest, isComplete})
}
