package registry

// This file saves the queued invalidations of open namespaces during a shutdown. A namespace closes only after its
// requests and loads have ended, and a supervisor may kill the process before that (I45).

import (
	"bytes"
	"context"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/cache"
)

// snapshotInterval is how long an invalidation that is queued during a shutdown may be in memory only.
const snapshotInterval = 500 * time.Millisecond

// queueSnapshot is what the disk has of an entry's queue. The zero value is ready.
type queueSnapshot struct {
	mu     sync.Mutex // held to write the file
	latest *spooled   // guarded by mu; may be nil
	// isFinal is guarded by mu. After the namespace has closed, only its final file is removed upon delivery.
	// A later snapshot would stay on disk, and the next start would repeat it.
	isFinal bool
}

// QueueSaver owns the goroutine of SaveQueuesFrom.
type QueueSaver struct {
	cancel context.CancelFunc
	saving sync.WaitGroup
}

// Stop returns when no further snapshot is written.
func (s *QueueSaver) Stop() {
	s.cancel()
	s.saving.Wait()
}

// SaveQueuesFrom keeps the queues of all namespaces on disk from the moment that stopping ends. The caller must
// end stopping, close the registry, and then call Stop.
func (r *Registry) SaveQueuesFrom(stopping context.Context) *QueueSaver {
	ctx, cancel := context.WithCancel(context.Background())
	s := &QueueSaver{cancel: cancel}
	s.saving.Go(func() {
		<-stopping.Done()
		for ; ctx.Err() == nil; wait.Sleep(ctx, snapshotInterval) {
			for owner := range r.withTenants() {
				for _, e := range slices.AppendSeq(owner.removed.all(), owner.all()) {
					e.saveQueue()
				}
			}
		}
	})
	return s
}

// saveQueue replaces the snapshot if the queue has changed, and removes it if the queue is empty.
func (e *entry) saveQueue() {
	e.snapshot.mu.Lock()
	defer e.snapshot.mu.Unlock()
	if backlog, ok := e.backlog(); ok && !e.snapshot.isFinal && !e.snapshot.latest.isCurrent() {
		e.snapshot.latest = e.registry.spool.keep(e.name, backlog, e.snapshot.latest)
	}
}

// saveFinalQueue replaces the snapshot when the namespace has closed. The caller must deliver the result.
func (e *entry) saveFinalQueue(backlog cache.Backlog) *spooled {
	e.snapshot.mu.Lock()
	defer e.snapshot.mu.Unlock()
	e.snapshot.isFinal = true
	return e.registry.spool.keep(e.name, backlog, e.snapshot.latest)
}

// isCurrent reports whether a file holds the backlog as it is now. q may be nil. The file can be gone, because
// another instance has delivered it, and the same keys may have been invalidated again since.
func (q *spooled) isCurrent() bool {
	if q == nil || len(q.paths) == 0 || !bytes.Equal(q.stored, q.Encode()) {
		return false
	}
	_, err := os.Stat(q.paths[0])
	return err == nil
}
