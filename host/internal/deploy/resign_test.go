package deploy

import (
	"testing"

	"github.com/cocache/cocache/host/config"
)

func TestResignAddsTheNewKeyOnlyToAuthenticRecords(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	m := NewManager(f.redis, discard)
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
