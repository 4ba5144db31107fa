package deploy

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/host/config"
)

func TestChangesBetweenTwoPolls(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	var last change
	want := func(what string, namespaces ...string) {
		t.Helper()
		current := parseChange(f.get(changedKey))
		if got, complete := changedBetween(t.Context(), f.redis, last, current); !slices.Equal(got, namespaces) || complete != (namespaces != nil) {
			t.Errorf("%s: got %v, complete = %v; want %v", what, got, complete, namespaces)
		}
		last = current
	}
	announceAll := func(namespaces ...string) {
		for _, name := range namespaces {
			announce(t.Context(), f.redis, name)
		}
	}
	announceAll("first")
	want("the first poll")
	announceAll("a", "b", "c")
	want("three changes", "c", "b", "a")

	for _, purged := range []string{"b", "c"} {
		if err := ForgetLastChange(t.Context(), f.redis, func(name string) bool { return name == purged }); err != nil {
			t.Fatal(err)
		}
	}
	want("only the purge of the last namespace replaces its name", noNamespace)

	announceAll("a")
	f.set(changedKey, "v1 OLD b "+parseChange(f.get(changedKey)).id)
	announceAll("c")
	want("a change by an earlier release in between")

	f.loseData()
	announceAll("a")
	want("a loss of data")

	f.set(recentKey, "v1 X a Y\nv1 Y a X\n")
	f.set(changedKey, "v1 Z a X")
	want("a cycle")
}

// closedNamespaces implements Definitions.
type closedNamespaces struct{ cfg *config.Config }

func (c closedNamespaces) Config() *config.Config { return c.cfg }

func (c closedNamespaces) Namespace(_ context.Context, name string) (config.Namespace, bool) {
	if len(c.cfg.Namespaces) == 0 || c.cfg.Namespaces[0].Name != name {
		return config.Namespace{}, false
	}
	return c.cfg.Namespaces[0], true
}

func TestClosedNamespaceIsRestoredUnlessItWasDeleted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		a := f.start()
		a.deploy("code", false)
		a.Close()

		deleted := f.prepare(diskOf(a))
		deleted.cfg.Namespaces = nil
		f.loseData("code")
		deleted.RestoreClosed(closedNamespaces{deleted.cfg})
		if time.Sleep(time.Second); f.get(f.store().recordKey()) != "" {
			t.Error("the record of a deleted namespace was restored")
		}

		closed := f.prepare(diskOf(a))
		closed.RestoreClosed(closedNamespaces{closed.cfg})
		for _, when := range []string{"before the start", "later"} {
			time.Sleep(2 * restoreRest)
			if got := f.prepare().own.Resolve(t.Context()); string(got.Code) != "code" {
				t.Errorf("after a loss %s, an instance without a disk copy gets %q, %v", when, got.Code, got.Err)
			}
			f.loseData("code")
		}
	})
}
