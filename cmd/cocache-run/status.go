package main

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/cocache/cocache/host/admin"
)

type statusCommand struct{ plane }

// Run prints the health of one instance and lists its fleet.
func (s statusCommand) Run(ctx context.Context, io *streams, api *apiClient) error {
	var status admin.Status
	if _, err := api.call(ctx, request{method: http.MethodGet, path: "status"}, &status); err != nil {
		return err
	}
	if s.JSON {
		return writeJSON(io.out, status)
	}
	rows := []string{strings.TrimSuffix(status.Status+": "+status.Reason, ": ")}
	if status.Redis.Warnings != nil {
		for _, warning := range *status.Redis.Warnings {
			rows = append(rows, "warning: "+warning)
		}
	}
	if status.Region != nil {
		rows = append(rows, peerRows(status.Region)...)
	}
	if status.Instances == nil {
		return writeTable(io.out, rows)
	}
	rows = append(rows, "", "INSTANCE\tVERSION\tSTARTED\tCONFIGURATION")
	for _, i := range *status.Instances {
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

func peerRows(region *admin.Region) []string {
	rows := []string{"", "region " + region.Name, "PEER\tSTATE\tLAG\tERROR"}
	for _, p := range region.Peers {
		lag := time.Duration(p.LagSeconds * float64(time.Second)).Round(time.Millisecond).String()
		if p.LagUnknown {
			lag = "unknown"
		}
		rows = append(rows, fmt.Sprintf("%s\t%s\t%s\t%s", p.Name, p.State, lag, cmp.Or(p.Error, "-")))
	}
	return rows
}
