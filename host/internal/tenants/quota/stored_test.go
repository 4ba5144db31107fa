package quota

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestStoredSharesAScanAndRepeatsOnlyAnOldOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var scans atomic.Int64
		redis := newRedis(t)
		redis.scan = func() int64 { return 1000 / scans.Add(1) }
		m := &Monitor{Redis: redis, Log: slog.New(slog.DiscardHandler)}
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go m.Run(ctx, func() []*Quota { return nil })
		want := func(bytes int64) {
			if got, err := m.Stored(ctx, []string{"ns"}); err != nil || got[0].Bytes != bytes || got[0].MeasuredAt.IsZero() {
				t.Errorf("got %v, %v; want %d bytes", got, err, bytes)
			}
		}
		var callers sync.WaitGroup
		for range 3 {
			callers.Go(func() { want(1000) })
		}
		callers.Wait()
		want(1000)
		time.Sleep(2 * routineScan) // in which nothing is scanned
		want(500)
	})
}
