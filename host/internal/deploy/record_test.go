package deploy

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/tests/support/servicetest"
)

func TestOnlyAuthenticRecordsDecode(t *testing.T) {
	stored := servicetest.ReadFile(t, "testdata/v1/users/record")
	own := newSigner(namespace, config.Deploy{Key: fleetKey})
	if _, _, err := own.decode(stored); err != nil {
		t.Fatal(err)
	}
	if _, _, err := newSigner("other", config.Deploy{Key: fleetKey}).decode(stored); err == nil {
		t.Error("another namespace accepts the record")
	}
	for i := range stored {
		changed := []byte(stored)
		changed[i] ^= 0x40
		for _, text := range []string{stored[:i], string(changed)} {
			if _, _, err := own.decode(text); err == nil {
				t.Fatalf("accepted %q", text)
			}
		}
	}
}

// Copies change independently, under clocks that jump, and are merged in random order.
func TestGenerationNeverDecreases(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	copies := make([]record, 4)
	for range 5000 {
		i := random.IntN(len(copies))
		before, other := copies[i], copies[random.IntN(len(copies))]
		if random.IntN(2) == 0 {
			copies[i] = merge(other, before)
			if copies[i].Generation != max(before.Generation, other.Generation) || copies[i].Revision < max(before.Revision, other.Revision) {
				t.Fatalf("merging %+v and %+v gave %+v", before, other, copies[i])
			}
			continue
		}
		d := Deployment{Time: time.UnixMilli(random.Int64N(10_000)), Invalidate: random.IntN(2) == 0}
		copies[i] = before.with(d, 3)
		if after := copies[i]; after.Revision <= before.Revision || after.Generation < before.Generation || d.Invalidate != (after.Generation > before.Generation) {
			t.Fatalf("adding %+v to %+v gave %+v", d, before, after)
		}
	}
}
