package registry

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cocache/cocache/runtime/cache"
)

func byOtherKey(ctx context.Context, c *cache.Cache) []cache.Invalidation {
	return c.InvalidateAll(ctx, []string{otherKey})
}

// wantAfterKill copies the directory, which is what a kill would leave. It then checks that an instance which
// starts with the copy has that many invalidations to deliver.
func (f restarts) wantAfterKill(pending int) {
	f.Helper()
	synctest.Wait()
	left := f.state
	f.state = filepath.Join(f.TempDir(), "copy")
	if err := os.CopyFS(f.state, os.DirFS(left)); err != nil {
		f.Fatal(err)
	}
	next := f.start(keep)
	defer f.redis.Refuse(refusal) // stop ends the outage
	defer next.stop()
	got := 0
	for _, backlog := range next.spool.backlogs("") {
		got += backlog.Len()
	}
	if got != pending {
		f.Errorf("a kill would leave %d invalidations, want %d", got, pending)
	}
}

func TestQueueIsSavedWhenTheShutdownBegins(t *testing.T) {
	for _, name := range []string{"items", "shop/items"} {
		withRestarts(t, func(f restarts) {
			in := f.start(items)
			defer in.stop()
			in.queue(name, byKey)
			f.wantFiles(0)
			in.beginShutdown()
			f.wantAfterKill(1)
		})
	}
}

func TestSnapshotFollowsTheQueue(t *testing.T) {
	withRestarts(t, func(f restarts) {
		f.fill("items")
		in := f.start(items)
		defer in.stop()
		in.queue("items", byKey)
		in.beginShutdown()
		f.wantFiles(1)

		in.queue("items", byOtherKey)
		time.Sleep(snapshotInterval)
		path := f.wantFiles(1)[0]
		time.Sleep(delivered)
		f.want("the file of an unchanged queue", f.wantFiles(1)[0], path)

		if err := os.Remove(path); err != nil { // as another instance does that has delivered it
			f.Fatal(err)
		}
		time.Sleep(snapshotInterval)
		f.wantAfterKill(2)
	})
}

func TestDeliveredQueueLeavesNoSnapshot(t *testing.T) {
	withRestarts(t, func(f restarts) {
		f.fill("items")
		in := f.start(items)
		defer in.stop()
		in.queue("items", byKey)
		in.beginShutdown()
		f.wantFiles(1)
		f.redis.Refuse("")
		f.wantDelivery("items")
		in.stop()
		if err := in.UndeliveredInvalidations(); err != nil {
			f.Error(err)
		}
	})
}

func TestClosingReplacesTheSnapshot(t *testing.T) {
	withRestarts(t, func(f restarts) {
		f.fill("items")
		in := f.start(items)
		in.queue("items", byKey)
		in.beginShutdown()
		f.wantFiles(1)
		in.queue("items", byOtherKey)
		defer in.stop()
		closed := background(func() { _ = in.Close() })
		time.Sleep(delivered) // snapshots are due while Close waits for Redis
		f.wantFiles(1)
		f.wantAfterKill(2)
		f.redis.Refuse("")
		<-closed
		f.wantDelivery("items")
	})
}

func TestSnapshotStaysIfItsSuccessorCannotBeWritten(t *testing.T) {
	withRestarts(t, func(f restarts) {
		in := f.start(items)
		defer in.stop()
		in.queue("items", byKey)
		in.beginShutdown()
		path := f.wantFiles(1)[0]
		unwritable := in.config(items)
		unwritable.Deploy.Dir = path // a file
		if err := in.Apply(f.Context(), unwritable); err != nil {
			f.Fatal(err)
		}
		in.queue("items", byOtherKey)
		time.Sleep(delivered)
		f.wantAfterKill(1)
		f.redis.Refuse("")
		time.Sleep(delivered)
		f.wantFiles(0)
	})
}
