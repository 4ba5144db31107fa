package deploy

import (
	"testing"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/roster"
)

func TestResignAddsTheNewKeyOnlyToAuthenticRecords(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	m := NewManager(f.redis, roster.New(f.redis, ""), discard)
	defer m.Close()
	for key, authentic := range map[string]bool{fleetKey: true, "another key": false} {
		f.set(f.store().recordKey(), newSigner(namespace, config.Deploy{Key: key}).encode(record{Revision: 1}))
		if err := m.Resign(t.Context(), config.Deploy{Key: "new", PreviousKey: fleetKey, Dir: t.TempDir()}, namespace); err != nil {
			t.Fatal(err)
		}
		if _, _, err := newSigner(namespace, config.Deploy{Key: "new"}).decode(f.get(f.store().recordKey())); (err == nil) != authentic {
			t.Errorf("signed with %s: %v", key, err)
		}
	}
}

func TestResignFailsUntilTheDiskCopyHasTheNewKey(t *testing.T) {
	t.Parallel()
	m := NewManager(newFleet(t).redis, roster.New(nil, ""), discard)
	defer m.Close()
	dir := t.TempDir()
	if err := newDisk(namespace, config.Deploy{Key: fleetKey, Dir: dir}).save(record{Revision: 1}, nil); err != nil {
		t.Fatal(err)
	}
	both, open := config.Deploy{Key: "new", PreviousKey: fleetKey, Dir: dir}, &Follower{name: namespace}
	m.followers[namespace] = open
	if m.Resign(t.Context(), both, namespace) == nil {
		t.Error("the copy counts as signed, although the namespace may close without saving it")
	}
	m.remove(open)
	if err := m.Resign(t.Context(), both, namespace); err != nil {
		t.Fatal(err)
	}
	if r, err := newDisk(namespace, config.Deploy{Key: "new", Dir: dir}).record(); r.Revision != 1 {
		t.Errorf("got %+v, %v", r, err)
	}
}
