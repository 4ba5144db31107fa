package main

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/cocache/cocache/host/admin/client"
)

type purgeCommand struct {
	Namespace string `arg:"" help:"Name of a namespace of any type. It need not be in the configuration any more."`
	plane
}

// Run deletes a namespace's data and prints what there was.
func (p purgeCommand) Run(ctx context.Context, io *streams) error {
	var counts map[string]int
	if err := p.ask(ctx, http.MethodPost, client.Namespace(p.Namespace)+"/purge", &counts); err != nil {
		return err
	}
	var deleted []string
	for _, kind := range []struct{ field, one, many string }{
		{"entries", "entry", "entries"},
		{"tags", "tag key", "tag keys"},
		{"deployments", "deployed loader", "deployed loaders"},
		{"logs", "log", "logs"},
		{"other", "other key", "other keys"},
		{"directories", "disk copy", "disk copies"},
	} {
		if n := counts[kind.field]; n > 0 {
			deleted = append(deleted, fmt.Sprintf("%d %s", n, word(n == 1, kind.one, kind.many)))
		}
	}
	if len(deleted) == 0 {
		return p.show(io, counts, "nothing is stored under the name "+p.Namespace)
	}
	return p.show(io, counts, fmt.Sprintf("purged %s: deleted %s", p.Namespace, strings.Join(deleted, ", ")))
}

type inheritCommand struct {
	Namespace string `arg:"" help:"Name of a deployable namespace that was removed and added again."`
	plane
}

// Run makes the deployments of a namespace's predecessor live again.
func (i inheritCommand) Run(ctx context.Context, io *streams) error {
	var live map[string]any
	if err := i.ask(ctx, http.MethodPost, client.Namespace(i.Namespace)+"/inherit", &live); err != nil {
		return err
	}
	return i.show(io, live, fmt.Sprintf("%s has inherited the earlier deployments, and runs version %v", i.Namespace, live["version"]))
}
