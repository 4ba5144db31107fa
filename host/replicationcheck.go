package host

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/config/document"
	"github.com/cocache/cocache/host/internal/cdc"
)

// ErrReplication means that a database with a replication section cannot be queried.
var ErrReplication = errors.New("cannot check replication")

// CheckReplication checks that each database with a replication section can stream the changes
// that the invalidate-on rules need. It changes nothing. What must be fixed is returned as a
// *config.Error whose messages include the SQL.
func CheckReplication(ctx context.Context, cfg *config.Config) (warnings []config.Fault, err error) {
	var faults []config.Fault
	for _, d := range cfg.Databases {
		if d.Replication.Slot == "" {
			continue
		}
		source, positions := replicationSource(cfg, d)
		problems, err := replicationProblems(ctx, cfg, d, source)
		if err != nil {
			return nil, fmt.Errorf("%w from database %s: %w", ErrReplication, d.Name, err)
		}
		section := cfg.Written().Get("databases", d.Name, "replication")
		for _, p := range problems {
			f := document.Place(section.Key, section.Path)
			for i := range source.Rules {
				if p.Rule == &source.Rules[i] {
					f = positions[i]
				}
			}
			if f.Message = p.Error(); p.Severity == cdc.Warning {
				warnings = append(warnings, f)
			} else {
				faults = append(faults, f)
			}
		}
	}
	if len(faults) > 0 {
		return warnings, &config.Error{Files: cfg.Files, Faults: faults}
	}
	return warnings, nil
}

func replicationProblems(ctx context.Context, cfg *config.Config, d config.Database, source cdc.Source) ([]cdc.Problem, error) {
	problems, err := cdc.Check(ctx, source)
	if err != nil {
		return nil, err
	}
	var querying []string
	for _, ns := range cfg.Namespaces {
		if ns.Loader != nil && slices.Contains(ns.Loader.AllowDatabases, d.Name) {
			querying = append(querying, ns.Name)
		}
	}
	if len(querying) == 0 {
		return problems, nil
	}
	source.URL = d.URL
	unreadable, err := cdc.CheckReadable(ctx, source)
	unreadable = slices.DeleteFunc(unreadable, func(p cdc.Problem) bool { return !slices.Contains(querying, p.Rule.Namespace) })
	return append(problems, unreadable...), err
}
