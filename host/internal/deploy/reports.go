package deploy

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cocache/cocache/host/internal/records"
	"github.com/cocache/cocache/host/internal/roster"
)

// Instance is what one instance reports about a namespace.
type Instance struct {
	ID      string    `json:"id"`
	Host    string    `json:"host"`
	Version uint64    `json:"version"` // 0 is the configured loader, or none
	SHA256  string    `json:"sha256,omitempty"`
	Current bool      `json:"current"`         // it runs the live version; set by the reader
	Error   string    `json:"error,omitempty"` // why it does not, or cannot follow the record
	Seen    time.Time `json:"seen"`
}

func (s store) reports() roster.Reports[Instance] {
	return roster.Reports[Instance]{Redis: s.redis, Key: records.DeployReports.Key(s.namespace)}
}

// instances returns the unexpired reports, with own in place of this instance's stored one.
func (s store) instances(ctx context.Context, own Instance) ([]Instance, error) {
	all, err := s.reports().Read(ctx)
	if err != nil {
		return nil, err
	}
	all = append(slices.DeleteFunc(all, func(i Instance) bool { return i.ID == own.ID }), own)
	slices.SortFunc(all, func(a, b Instance) int { return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(a.ID, b.ID)) })
	return all, nil
}

// absent finds instances that have probably missed the reload that added a namespace.
func (m *Manager) absent(ctx context.Context, reporting []Instance) (names []string) {
	differing, _ := m.roster.Differing(ctx) // only a hint
	for _, other := range differing {
		if !slices.ContainsFunc(reporting, func(i Instance) bool { return i.ID == other.ID }) {
			names = append(names, other.Name())
		}
	}
	return names
}
