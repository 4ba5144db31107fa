package host

import (
	"context"
	"log/slog"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/loading"
	"github.com/cocache/cocache/loaders"
)

// checkStatements lets the databases check the statements of the sql loaders.
func checkStatements(ctx context.Context, cfg *config.Config) error {
	invalid := &config.Error{Files: cfg.Files}
	for _, ns := range cfg.Namespaces {
		if ns.Loader == nil || ns.Loader.SQL == nil {
			continue
		}
		spec := loading.Spec(ns)
		spec.SQL, spec.Log = new(*spec.SQL), slog.New(slog.DiscardHandler)
		spec.SQL.Trial = true
		opened, err := loaders.Open(ctx, spec)
		if err == nil {
			err = opened.Close()
		}
		if err != nil {
			fault := ns.Loader.At
			fault.Message = err.Error()
			invalid.Faults = append(invalid.Faults, fault)
		}
	}
	if len(invalid.Faults) > 0 {
		return invalid
	}
	return nil
}
