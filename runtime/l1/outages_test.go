package l1

import (
	"testing"
	"time"

	"github.com/cocache/cocache/tests/redistest"
)

// The service's own commands may go to another shard, and succeed throughout.
func TestOutagesGrowWhileAShardIsUnavailable(t *testing.T) {
	t.Parallel()
	s := redistest.StartMasters(t, 1, 0).Servers[0]
	w := newWorld(t, Options{Addresses: []string{s.Addr}, CommandTimeout: 20 * time.Second})
	if n := w.client.Outages(); n != 0 {
		t.Fatalf("%d outages of a healthy cluster", n)
	}
	s.Kill(t)
	if err := w.a.Put(ctx, "k", value("v")); err == nil {
		t.Fatal("a dead shard accepted a write")
	}
	until(t, "the outage is counted again", func() bool { return w.client.Outages() >= 3 })
}

func TestOutagesGrowWhenWritesAreRefused(t *testing.T) {
	t.Parallel()
	s := redistest.Start(t)
	w := newWorld(t, Options{Addresses: []string{s.Addr}, CommandTimeout: 20 * time.Second})
	s.Do(t, "CONFIG", "SET", "min-replicas-to-write", "1")
	before := w.client.Outages()
	if err := w.a.Put(ctx, "k", value("v")); err == nil {
		t.Fatal("the write was accepted")
	}
	if w.client.Outages() == before {
		t.Error("the refusal does not count as an outage")
	}
}
