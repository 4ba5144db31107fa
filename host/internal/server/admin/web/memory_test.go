package web_test

import (
	"encoding/json"
	"testing"

	"github.com/cocache/cocache/host/internal/diagnosis/fleetstats"
	"github.com/cocache/cocache/host/internal/fleet/roster"
	"github.com/cocache/cocache/host/telemetry/figures"
	"github.com/cocache/cocache/tests/support/browsertest"
)

func TestMemory(t *testing.T) {
	t.Parallel()
	s := newStub(t)
	traffic := fleetstats.Traffic{Counts: figures.Counts{Reads: 600, Evictions: 120}}
	s.view.Instances = []fleetstats.Instance{
		{Instance: roster.Instance{Host: "host", ID: "a"}, Traffic: &traffic,
			Health: fleetstats.Health{Status: "ready", MemoryBudget: &fleetstats.MemoryBudget{UsedBytes: 1 << 20, MaxBytes: 4 << 20}}},
		{Instance: roster.Instance{Host: "host", ID: "b"}},
	}
	for _, name := range []string{"bank/users", "constructor", "shop/items"} {
		s.view.Namespaces = append(s.view.Namespaces, fleetstats.Namespace{Description: fleetstats.Description{Name: name}, Traffic: traffic})
	}
	const local = `"local": {"usedBytes": 1048576, "maxBytes": 4194304, "evictionsPerSecond": 2, "instances": 1, "missing": 1}`
	s.memory = json.RawMessage(`{` + local + `, "namespaces": {}, "measuring": true}`)
	p := open(t, browsertest.Start(t), s.URL)
	p.shows("#memory", "Redis unknown", "Evicted from Redis unknown", "1.00 MiB of 4.00 MiB (25.0%) on 1 of 2 instances", "2.0 per second")
	p.shows("#largest-tenants", "being scanned")

	s.change(func() {
		s.view.ReportsRefused = true
		s.memory = json.RawMessage(`{` + local + `, "evictedBytes": 3145728, "namespaces": {"shop/items": 92274688, "bank/users": 1024},
			"redis": {"usedBytes": 99614720, "maxBytes": 104857600, "policy": "volatile-lru", "primaries": 3, "evictions": {"keys": 1200, "seconds": 60}},
			"tenants": [{"name": "shop", "storedBytes": 92274688, "quotaBytes": 268435456}, {"name": "bank", "storedBytes": 1024}]}`)
	})
	p.shows("#problems", "It uses 95.0 MiB of 100 MiB (95.0%) on the fullest of 3 primaries, and has evicted 1,200 keys in the last 1 min",
		"The largest tenant is shop, with 88.0 MiB")
	p.shows("#memory", "Evicted by full caches 3.00 MiB in the last minute")
	p.shows("#largest-tenants", "shop 88.0 MiB 256 MiB bank 1.00 KiB –")
	p.shows("#warnings", "may lack other instances")
	p.isReadable()
	p.visit("#/namespaces?sort=-stored", "Namespaces")
	p.shows("#namespaces tbody tr:first-child", "shop/items", "88.0 MiB")
	p.shows("#namespaces tbody tr:last-child", "constructor")
	p.visit("#/instances", "Instances")
	p.shows("#instances", "25.0% of 4.00 MiB 120")
}
