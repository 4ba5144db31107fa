package config_test

import (
	"strings"
	"testing"

	"github.com/cocache/cocache/host/config"
)

func loadShares(namespaces string) (*config.Config, error) {
	text := "version: 1\nredis: { mode: embedded }\ndefaults: { cpu: { max: 0.5 } }\nnamespaces:\n" + namespaces
	text = strings.ReplaceAll(text, "LOADER", "loader: { js: { inline: 'export const load = () => 1' } }")
	return config.Load("shares.yaml", strings.NewReader(text), nil)
}

func TestShares(t *testing.T) {
	c, err := loadShares(`
  a: { LOADER }
  b: { tenant: a, cpu: { weight: 1 }, LOADER }
  c: { tenant: a, type: store }
  d: { cpu: { weight: 3, max: 2 }, LOADER }
  e: { cpu: off, LOADER }`)
	if err != nil {
		t.Fatal(err)
	}
	type share struct {
		tenant string
		cpu    config.CPU
	}
	want := []share{{"a", config.CPU{Max: 0.5}}, {"a", config.CPU{Weight: 1, Max: 0.5}}, {tenant: "a"}, {"d", config.CPU{Weight: 3, Max: 2}}, {tenant: "e"}}
	for i, ns := range c.Namespaces {
		if got := (share{ns.TenantName(), ns.CPU}); got != want[i] {
			t.Errorf("%s has %+v, want %+v", ns.Name, got, want[i])
		}
	}
}

func TestTenantsOfOneNameHaveTheirOwnShares(t *testing.T) {
	share := func(storage string) string { return config.Namespace{Name: storage}.TenantName() }
	if first := share("shop~one~users"); first != share("shop~one~orders") || first == share("shop~two~users") || first == share("shop") {
		t.Errorf("the share %q is not that of exactly one tenant", first)
	}
}

func TestShareErrors(t *testing.T) {
	for namespace, want := range map[string]string{
		"{ tenant: a, cpu: { weight: 2 }, LOADER }": "namespaces.b.cpu: differs from that of namespace a",
		"{ tenant: A/B }":                     "namespaces.b.tenant",
		"{ cpu: { weight: 0 } }":              "must be at least 1",
		"{ cpu: { max: 0 } }":                 "is not a number of CPUs",
		"{ cpu: { max: 500m } }":              "is not a number of CPUs",
		"{ cpu: { max: NaN } }":               "is not a number of CPUs",
		"{ type: store, cpu: { weight: 2 } }": "this namespace has type store",
	} {
		if _, err := loadShares("  a: { LOADER }\n  b: " + namespace); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", namespace, err, want)
		}
	}
}
