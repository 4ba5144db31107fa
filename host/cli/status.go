package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/cocache/cocache/host/health"
	"github.com/cocache/cocache/host/internal/diagnosis/fleetstats"
	"github.com/cocache/cocache/host/telemetry/figures"
)

type statusCommand struct{ sharedAdminAPI }

// Run prints the health of one instance, the use of memory, the recent responses of routes, and the fleet's instances.
func (s statusCommand) Run(ctx context.Context, io *streams, api *apiClient) error {
	var status health.Status
	if _, err := api.call(ctx, request{method: http.MethodGet, path: "status"}, &status); err != nil {
		return err
	}
	routes := routeTraffic(ctx, api)
	memory := readMemory(ctx, api)
	if s.JSON {
		return writeJSON(io.out, struct {
			health.Status
			Routes []routedNamespace `json:"routes,omitempty"`
			Memory json.RawMessage   `json:"memory,omitempty"`
		}{status, routes, memory.text})
	}
	rows := []string{strings.TrimSuffix(status.Status+": "+status.Reason, ": ")}
	if status.Tenant != "" {
		rows = append(rows, "tenant: "+status.Tenant)
	}
	for _, warning := range slices.Concat(status.Conflicts, status.Redis.Warnings) {
		rows = append(rows, "warning: "+warning)
	}
	if status.Vanished != "" {
		rows = append(rows, "warning: "+status.Vanished)
	}
	if status.WasmInterpreted != "" {
		rows = append(rows, "warning: Wasm modules are interpreted, which is many times slower: "+status.WasmInterpreted)
	}
	rows = append(rows, memory.rows(status)...)
	rows = append(rows, diskRows(status.Disk)...)
	if status.Region != nil {
		rows = append(rows, regionRows(status.Region)...)
	}
	rows = append(rows, memory.tenantRows()...)
	rows = append(rows, routeRows(routes)...)
	if status.Instances == nil {
		return writeTable(io.out, rows)
	}
	rows = append(rows, "", "INSTANCE\tVERSION\tSTARTED\tCONFIGURATION")
	for _, i := range status.Instances {
		note := ""
		if i.Self {
			note = " (this instance)"
		} else if i.ConfigDigest != status.Configuration.Digest {
			note = " (differs)"
		}
		rows = append(rows, fmt.Sprintf("%s/%s\t%s\t%s\t%s%s", i.Host, i.ID, i.Version, i.Started.Format(time.RFC3339), i.ConfigDigest, note))
	}
	return writeTable(io.out, rows)
}

// diskRows returns nothing for a disk that has no files and has refused none.
func diskRows(d *health.Disk) []string {
	if d == nil || d.Bytes == 0 && d.FailedWrites == 0 {
		return nil
	}
	row := "disk of this instance: " + usedOf(d.Bytes, d.MaxBytes)
	if d.Dir != "" {
		row += " in " + escapeControls(d.Dir)
	}
	if d.FailedWrites > 0 {
		row += fmt.Sprintf(", %d failed %s (last: %s)", d.FailedWrites, word(d.FailedWrites == 1, "write", "writes"), escapeControls(d.LastError))
	}
	if d.Failing {
		return []string{row, "warning: new large responses are not cached; free some space, or set disk.dir to a writable folder"}
	}
	return []string{row}
}

// maxRouteRows is how many namespaces status prints without --json.
const maxRouteRows = 20

// routedNamespace is what the routes of a namespace did in the last minute, on all instances.
// It is the part of a fleetstats.Namespace that status --json prints.
type routedNamespace struct {
	Name    string        `json:"name"`
	Traffic routedTraffic `json:"traffic"`
}

type routedTraffic struct {
	Responses  figures.Responses `json:"responses"`
	Passes     uint64            `json:"passes"`
	Reads      uint64            `json:"reads"`
	MemoryHits uint64            `json:"memoryHits"`
	RedisHits  uint64            `json:"redisHits"`
}

// routeTraffic returns the namespaces whose routes have answered, those with the most 5xx first. It
// returns none if the service reports no traffic, as a starting instance may.
func routeTraffic(ctx context.Context, api *apiClient) []routedNamespace {
	var fleet fleetstats.View
	if _, err := api.call(ctx, request{method: http.MethodGet, path: "fleet"}, &fleet); err != nil {
		return nil
	}
	var routed []routedNamespace
	for _, n := range fleet.Namespaces {
		if t := n.Traffic; t.Responses.Sum() > 0 {
			routed = append(routed, routedNamespace{n.Name, routedTraffic{t.Responses, t.Passes, t.Reads, t.MemoryHits, t.RedisHits}})
		}
	}
	slices.SortStableFunc(routed, func(a, b routedNamespace) int {
		return cmp.Or(cmp.Compare(b.Traffic.Responses.ServerErrors, a.Traffic.Responses.ServerErrors), cmp.Compare(b.Traffic.Reads, a.Traffic.Reads))
	})
	return routed
}

func routeRows(routed []routedNamespace) []string {
	if len(routed) == 0 {
		return nil
	}
	rows := []string{"", "routes, in the last minute", "NAMESPACE\t1XX\t2XX\t3XX\t4XX\t5XX\tNOT CACHED\tHIT RATIO"}
	for _, n := range routed[:min(len(routed), maxRouteRows)] {
		t, hitRatio := n.Traffic, "-"
		if t.Reads > 0 {
			hitRatio = fmt.Sprint(100*(t.MemoryHits+t.RedisHits)/t.Reads, "%")
		}
		r := t.Responses
		rows = append(rows, fmt.Sprintf("%s\t%d\t%d\t%d\t%d\t%d\t%d\t%s", n.Name, r.Informational, r.Successful, r.Redirections, r.ClientErrors, r.ServerErrors, t.Passes, hitRatio))
	}
	if len(routed) > maxRouteRows {
		rows = append(rows, fmt.Sprintf("and %d more; --json prints all", len(routed)-maxRouteRows))
	}
	return rows
}
