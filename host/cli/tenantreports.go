package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/cocache/cocache/host/internal/control/tenantapi"
	"github.com/cocache/cocache/host/internal/server/admin/client"
	"github.com/cocache/cocache/host/internal/tenants/usage"
)

type tenantList struct{ plane }

// listTenants reads all pages of the list of tenants. It modifies query.
func listTenants[T any](ctx context.Context, api *apiClient, query url.Values) ([]T, error) {
	all := []T{}
	query.Set("limit", "1000")
	for {
		var page struct {
			Tenants []T
			Next    string
		}
		_, err := api.call(ctx, request{method: http.MethodGet, path: "tenants", query: query}, &page)
		if p, ok := errors.AsType[*client.Problem](err); ok && (p.Code == "not-found" || p.Code == "forbidden") {
			return nil, fmt.Errorf("%w; listing all tenants needs the operator's token and the listen.admin address (--admin); "+
				"with a tenant's token, add the tenant's name: tenant usage NAME, or tenant get NAME", p)
		} else if err != nil {
			return nil, err
		}
		all = append(all, page.Tenants...)
		if page.Next == "" {
			return all, nil
		}
		query.Set("after", page.Next)
	}
}

// Run prints the list.
func (l tenantList) Run(ctx context.Context, s *streams, api *apiClient) error {
	all, err := listTenants[json.RawMessage](ctx, api, url.Values{})
	if err != nil {
		return err
	}
	if l.JSON {
		return writeJSON(s.out, map[string]any{"tenants": all})
	}
	rows := []string{"TENANT\tPLAN\tVERSION\tSTORED\tNAMESPACES"}
	for _, text := range all {
		var t tenantapi.Summary
		if err := json.Unmarshal(text, &t); err != nil {
			return fmt.Errorf("read the service's response: %w", err)
		}
		namespaces := word(t.Deleting, "(being deleted)", strings.Join(t.Namespaces, ", "))
		if !t.Suspended.IsZero() {
			namespaces += " (suspended since " + t.Suspended.Format(time.RFC3339) + ")"
		}
		if len(t.Errors) > 0 {
			namespaces += " (not served: " + escapeControls(strings.TrimPrefix(t.Errors[0].String(), "plan: ")) + ")"
		}
		if len(t.Overlaps) > 0 {
			namespaces += " (overlap: " + escapeControls(t.Overlaps[0]) + ")"
		}
		rows = append(rows, fmt.Sprintf("%s\t%s\t%d\t%s\t%s", t.Name, t.Plan, t.Version, topSize(t.StoredBytes), namespaces))
	}
	return writeTable(s.out, rows)
}

type tenantGet struct{ oneTenant }

// Run prints the API's response.
func (g tenantGet) Run(ctx context.Context, s *streams, api *apiClient) error {
	text, err := api.call(ctx, request{method: http.MethodGet, path: g.path()}, new(struct{ Name, Plan string }))
	if err != nil {
		return err
	}
	return writeJSON(s.out, text)
}

type tenantUsage struct {
	Tenant string `arg:"" optional:"" help:"Name of the tenant. Without it, the operator gets one row for each tenant."`
	sharedAdminAPI
	AllRegions bool   `help:"With a name, add a row for each region, and their total. It fails if a region does not answer."`
	Since      string `placeholder:"FILE" help:"Without a name, show the usage since this earlier output of tenant usage --json, also of the tenants that have been deleted."`
}

func usageLine(name string, u usage.Usage) string {
	return fmt.Sprintf("%s\t%d\t%d\t%d\t%.3f\t%d\t%d\t%d\t%d", name, u.Reads, u.Writes, u.Loads, u.CPUSeconds, u.EgressBytes, u.StorageBytes, u.ServedBytes, u.EvictedBytes)
}

const usageColumns = "\tREADS\tWRITES\tLOADS\tCPU SECONDS\tEGRESS BYTES\tSTORED BYTES\tSERVED BYTES\tEVICTED BYTES"

// regionUsageRows returns the table of regions. The error names those that the total lacks.
func regionUsageRows(r tenantapi.UsageHistory) (rows []string, err error) {
	for _, region := range r.Regions {
		if region.Error != "" {
			err = errors.Join(err, fmt.Errorf("the total lacks region %s: %s", region.Region, escapeControls(region.Error)))
		} else {
			rows = append(rows, usageLine(cmp.Or(region.Region, "(this one)"), cmp.Or(region.Usage, new(usage.Report)).Usage))
		}
	}
	if len(rows) > 0 {
		rows = slices.Concat([]string{"", "REGION" + usageColumns}, rows, []string{usageLine("(total)", *cmp.Or(r.Total, new(usage.Usage)))})
	}
	return rows, err
}

func statementRows(r usage.Statement) (rows []string) {
	if !r.Deleted.IsZero() {
		rows = append(rows, fmt.Sprintf("Final usage of tenant %s (ID %s), deleted at %s and kept until %s:",
			r.Tenant, r.ID, r.Deleted.Format(time.RFC3339), r.Expires.Format(time.DateOnly)))
	}
	rows = append(rows, "NAMESPACE"+usageColumns)
	for _, name := range slices.Sorted(maps.Keys(r.Namespaces)) {
		rows = append(rows, usageLine(name, r.Namespaces[name]))
	}
	return append(rows, usageLine("(total)", r.Usage), fmt.Sprintf("Admin requests: %d", r.AdminRequests))
}

// Run prints a row per namespace and the total, and then the same for each earlier tenant of that name.
func (u tenantUsage) Run(ctx context.Context, s *streams, api *apiClient) error {
	switch {
	case u.Tenant == "" && u.AllRegions:
		return misuse("--all-regions needs a tenant's name; for all tenants, run the command in each region")
	case u.Tenant == "":
		return u.showAll(ctx, s, api)
	case u.Since != "":
		return misuse("--since reports all tenants; leave out the name")
	}
	var report tenantapi.UsageHistory
	query := url.Values{}
	if u.AllRegions {
		query.Set("regions", "true")
	}
	text, err := api.call(ctx, request{method: http.MethodGet, path: oneTenant{Tenant: u.Tenant}.path("usage"), query: query}, &report)
	if err != nil {
		return err
	}
	regions, incomplete := regionUsageRows(report)
	if u.JSON {
		return cmp.Or(writeJSON(s.out, text), incomplete)
	}
	rows := append(statementRows(report.Statement), regions...)
	for _, earlier := range report.Earlier {
		rows = append(append(rows, ""), statementRows(earlier)...)
	}
	return cmp.Or(writeTable(s.out, rows), incomplete)
}
