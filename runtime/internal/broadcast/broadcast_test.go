package broadcast

import (
	"context"
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/embedded"
	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/internal/transport"
)

func TestJoinAndLeaveWaitForASlotButNotForever(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := embedded.New()
		t.Cleanup(server.Close)
		opts := Options{Timeout: time.Second, Heartbeat: time.Hour, Logger: slog.Default()}
		client := transport.Open(transport.Options{
			Addresses: []string{"embedded"}, Dial: server.Dial, Timeout: opts.Timeout, Logger: opts.Logger,
			WrapError: func(op string, cause error, _ time.Time) error { return fmt.Errorf("%s: %w", op, cause) },
		})
		t.Cleanup(client.Close)
		b, ctx := Start(client, opts), context.Background()
		for range joinSlots {
			defer b.acquireSlot(ctx)()
		}
		p := b.NewPublisher("other", entry.NewNodeID(), client.NewBulkLimiter())
		began, want := time.Now(), slotTimeouts*opts.Timeout
		if err := p.Join(ctx); err != nil || time.Since(began) != want {
			t.Errorf("Join returned %v after %v, want nil after %v", err, time.Since(began), want)
		}
		began = time.Now()
		if p.Leave(ctx); time.Since(began) != want {
			t.Errorf("Leave returned after %v, want %v", time.Since(began), want)
		}
	})
}
