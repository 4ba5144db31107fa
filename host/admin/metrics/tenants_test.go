package metrics_test

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/tenants"
)

// tenantManager returns the manager of a service whose configuration has a tenants section.
func tenantManager(t *testing.T) *tenants.Manager {
	const text = "{ version: 1, deploy: { key: 0123456789abcdef, dir: state }, tenants: { plans: { basic: {} } } }"
	cfg, err := config.Load(t.TempDir()+"/config.yaml", strings.NewReader(text), nil)
	if err != nil {
		t.Fatal(err)
	}
	m := new(tenants.Manager)
	m.Init(tenants.Options{Embedded: true, Log: slog.New(slog.DiscardHandler)})
	t.Cleanup(m.Close)
	m.Load(t.Context(), cfg)
	return m
}
