package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/cocache/cocache/host/health"
	"github.com/cocache/cocache/host/internal/server/admin"
)

// maxTopTenants is how many tenants top names.
const maxTopTenants = 3

// memoryReport is what status and top say about memory.
type memoryReport struct {
	admin.MemoryReport
	text json.RawMessage // as the service has sent it
}

// readMemory returns an empty report if the service has none, as while it starts.
func readMemory(ctx context.Context, api *apiClient) (m memoryReport) {
	text, err := api.call(ctx, request{method: http.MethodGet, path: "memory"}, &m.MemoryReport)
	if err != nil {
		return memoryReport{}
	}
	m.text = text
	return m
}

// rows describes Redis and the memory tier, and says whose figures are missing.
func (m memoryReport) rows(status health.Status) (rows []string) {
	missing := m.Unreported
	if l := m.Local; l != nil {
		missing = l.Missing
		rows = append(rows, "Redis memory: "+m.redisText(status),
			fmt.Sprintf("memory tier: %s on %s, %.1f evictions per second",
				usedOf(l.UsedBytes, l.MaxBytes), instanceCount(l.Instances), l.EvictionsPerSecond))
	}
	if m.EvictedBytes > 0 {
		rows = append(rows, "full caches: "+topSize(new(int64(m.EvictedBytes)))+" evicted from Redis in the last minute")
	}
	if missing > 0 {
		rows = append(rows, "warning: the totals lack the figures of "+instanceCount(missing))
	}
	if m.Incomplete {
		rows = append(rows, "warning: the totals may lack other instances, because they cannot report through Redis")
	}
	return rows
}

func (m memoryReport) redisText(status health.Status) string {
	r := m.Redis
	if r == nil {
		return "unknown" + word(status.Redis.Embedded, " (embedded store)", "")
	}
	text := usedOf(r.UsedBytes, r.MaxBytes)
	if r.MaxBytes == 0 {
		text += word(r.MaxUnknown, ", limit unknown", ", no limit")
	}
	if r.Primaries > 1 {
		text += fmt.Sprintf(" on the fullest of %d primaries", r.Primaries)
	}
	if r.Policy != "" {
		text += ", " + escapeControls(r.Policy)
	}
	if r.Evictions == nil {
		return text + ", evictions unknown"
	}
	if r.Evictions.Keys == 0 {
		return text + ", no recent evictions by Redis"
	}
	return text + fmt.Sprintf(", %d keys evicted in %.0fs", r.Evictions.Keys, r.Evictions.Seconds)
}

func usedOf(used, limit int64) string {
	if limit == 0 {
		return topSize(&used)
	}
	return fmt.Sprintf("%s of %s (%d%%)", topSize(&used), topSize(&limit), 100*used/limit)
}

func instanceCount(n int) string { return fmt.Sprint(n, word(n == 1, " instance", " instances")) }

// scanNote says that the stored bytes are missing or not the latest, or returns "".
func (m memoryReport) scanNote() string {
	switch {
	case !m.Measuring:
		return ""
	case m.MeasuredAt.IsZero():
		return " (Redis is being scanned; ask again later)"
	}
	return " (as of " + m.MeasuredAt.Format(time.RFC3339) + "; Redis is being scanned again)"
}

func (m memoryReport) hasRanking() bool { return len(m.Tenants) > 0 || m.Local != nil && m.Measuring }

func (m memoryReport) tenantRows() []string {
	if !m.hasRanking() {
		return nil
	}
	rows := []string{"", "largest tenants" + m.scanNote(), "TENANT\tSTORED\tQUOTAS"}
	for _, t := range m.Tenants {
		rows = append(rows, t.Name+"\t"+topSize(&t.Bytes)+"\t"+word(t.QuotaBytes == 0, "-", topSize(&t.QuotaBytes)))
	}
	return rows
}

func (m memoryReport) topNotes(status health.Status) []string {
	notes := m.rows(status)
	if m.hasRanking() {
		var largest []string
		for _, t := range m.Tenants[:min(len(m.Tenants), maxTopTenants)] {
			largest = append(largest, " "+t.Name+" "+topSize(&t.Bytes))
		}
		notes = append(notes, "largest tenants:"+strings.Join(largest, ",")+m.scanNote())
	}
	if l := m.Local; l != nil && l.Instances+l.Missing > 1 {
		notes = append(notes, fmt.Sprintf("The table has the traffic of this instance only, 1 of %d.", l.Instances+l.Missing))
	}
	return notes
}
