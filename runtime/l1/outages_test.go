package l1

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/embedded"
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

func TestPrimariesAreVerifiedByANewCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := embedded.New()
		defer server.Close()
		c := Open(Options{Addresses: []string{"embedded"}, Dial: server.Dial, AfterFailover: "auto", Logger: quiet})
		defer c.Close()
		time.Sleep(1500 * time.Millisecond)
		if !c.VerifyPrimaries(t.Context()) || c.Primaries() != "unknown" {
			t.Errorf("a server without an ID is not verified, or its digest is %q", c.Primaries())
		}
		server.Refuse("LOADING Redis is loading the dataset in memory")
		if c.VerifyPrimaries(t.Context()) {
			t.Error("the result of an earlier check was used")
		}
	})
}
