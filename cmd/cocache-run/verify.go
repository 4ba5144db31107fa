package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/cocache/cocache/host/admin"
	"github.com/cocache/cocache/host/admin/client"
)

type verify struct {
	Namespace string `arg:"" help:"Cache namespace that has a loader."`
	Sample    int    `default:"1000" placeholder:"N" help:"Maximum number of keys to check (default ${default})."`
	Rate      int    `default:"100" placeholder:"N" help:"Maximum loads per second (default ${default})."`
	Settle    string `default:"2s" placeholder:"DURATION" help:"How long an invalidation may take before a difference counts as stale (default ${default})."`
	Repair    bool   `help:"Invalidate the stale entries."`
	eitherAPI
}

// Run fails if an entry remains stale, or if errors left nothing to compare.
func (v verify) Run(ctx context.Context, io *streams, api *apiClient) error {
	query := url.Values{"sample": {strconv.Itoa(v.Sample)}, "rate": {strconv.Itoa(v.Rate)}, "settle": {v.Settle}}
	if v.Repair {
		query.Set("repair", "true")
	}
	var report admin.Verification
	err := api.report(ctx, io, request{method: http.MethodPost, path: client.Namespace(v.Namespace) + "/verify", query: query}, &report,
		func() string {
			if report.Sampled == v.Sample {
				return verificationText(report) + "\nthe cache may have more keys than were checked; raise --sample to check them"
			}
			return verificationText(report)
		})
	if p, ok := errors.AsType[*client.Problem](err); ok && p.Code == "invalid-request" {
		return misuse("%s", p.Detail)
	}
	if err != nil {
		return err
	}
	switch stale := report.Stale - report.Repaired; {
	case stale > 0:
		return fmt.Errorf("%d stale %s in %s; %s", stale, word(stale == 1, "entry", "entries"), v.Namespace,
			word(v.Repair, "Redis did not confirm the repair", "check that every writer invalidates, and pass --repair to invalidate what is found"))
	case report.Failed > 0 && report.Fresh+report.Stale == 0:
		return errors.New("no entry could be verified")
	}
	return nil
}

func verificationText(r admin.Verification) string {
	lines := []string{fmt.Sprintf("%d sampled: %d stale, %d fresh, %d skipped, %d volatile, %d failed", r.Sampled, r.Stale, r.Fresh, r.Skipped, r.Volatile, r.Failed)}
	for _, k := range r.StaleKeys {
		lines = append(lines, word(k.KeyB64 == "", fmt.Sprintf("stale: %q", k.Key), "stale: --key-b64 "+k.KeyB64))
	}
	if more := r.Stale - len(r.StaleKeys); more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	if r.Repaired > 0 {
		lines = append(lines, fmt.Sprintf("repaired %d of %d: the next read loads a new value", r.Repaired, r.Stale))
	}
	if r.Fresh+r.Stale == 0 {
		lines = append(lines, "warning: no entry was compared, so stale entries may exist")
		if r.Skipped > 0 {
			lines = append(lines, "skipped entries had expired or changed, or are HTTP responses that a plain GET would not get, as with Vary or credentials")
		}
	}
	if r.Volatile > 0 {
		lines = append(lines, "volatile entries cannot be compared, because the loader returns another value on every call")
	}
	if r.Failed > 0 {
		lines = append(lines, fmt.Sprintf("first failure: %q", r.Error))
	}
	return strings.Join(lines, "\n")
}
