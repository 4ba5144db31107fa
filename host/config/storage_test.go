package config_test

import (
	"strings"
	"testing"

	"github.com/cocache/cocache/host/config"
)

func loadStorage(namespaces string) (*config.Config, error) {
	text := "version: 1\nredis: { mode: embedded }\ndefaults: { storage: { max-bytes: 1MiB } }\nnamespaces:\n" + namespaces
	return config.Load("storage.yaml", strings.NewReader(text), func(string) (string, bool) { return "", false })
}

func TestStorageDefaults(t *testing.T) {
	c, err := loadStorage(`
  cache: { type: cache }
  sets: { type: set-store }
  own: { type: store, storage: { max-bytes: 2GiB } }
  unlimited: { storage: off }
  view: { type: join, left: own, right: cache, on: { pointer: /id } }`)
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]int64{"cache": 1 << 20, "sets": 1 << 20, "own": 2 << 30}
	for _, ns := range c.Namespaces {
		if ns.Storage.MaxBytes != want[ns.Name] {
			t.Errorf("%s has max-bytes %d, want %d", ns.Name, ns.Storage.MaxBytes, want[ns.Name])
		}
	}
}

func TestStorageErrors(t *testing.T) {
	for namespace, want := range map[string]string{
		"{ storage: 1GiB }":                "expected a mapping such as { max-bytes: 1GiB } or off",
		"{ storage: { max-bytes: 0 } }":    "namespaces.a.storage.max-bytes",
		"{ storage: { max-bytes: lots } }": "namespaces.a.storage.max-bytes",
		"{ type: join, left: b, right: b, on: { pointer: /id }, storage: { max-bytes: 1MiB } }": "this namespace has type join",
	} {
		if _, err := loadStorage("  b: { type: cache }\n  a: " + namespace); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", namespace, err, want)
		}
	}
}
