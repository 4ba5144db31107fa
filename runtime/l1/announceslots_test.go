package l1

import (
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/tests/wire"
)

func TestJoinAndLeaveWaitForASlotButNotForever(t *testing.T) {
	bubble(t, Options{}, func(w *world, _ *wire.Wire) {
		client := w.a.client
		for range announcerSlots {
			defer client.acquireSlot(ctx)()
		}
		n := client.Namespace("other", entry.NewNodeID())
		began, want := time.Now(), slotPatience*client.opts.CommandTimeout
		if err := n.Join(ctx); err != nil || time.Since(began) != want {
			t.Errorf("Join returned %v after %v, want nil after %v", err, time.Since(began), want)
		}
		began = time.Now()
		if n.Leave(ctx); time.Since(began) != want {
			t.Errorf("Leave returned after %v, want %v", time.Since(began), want)
		}
	})
}
