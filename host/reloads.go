package host

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"
)

// reloads is the one under way, the last one, and what they leave behind.
type reloads struct {
	one  sync.Mutex // held by the one under way
	swap sync.Mutex // held by a reload or a deployment while it replaces the generation; taken after one
	last atomic.Pointer[attempt]
	read atomic.Pointer[marks] // of the files that make the configuration, when they were read last

	lasts    context.Context // ends when the service has no time left
	leftover sync.WaitGroup  // generations that end
	backlogs *backlogs
	left     chan struct{} // guarded by swap; closed when all requests of earlier generations have ended

	mu     sync.Mutex
	ending map[string]chan struct{} // guarded by mu; closed when the namespace of that name is
}

// attempt is how a reload went.
type attempt struct {
	at  time.Time
	err error
}

func newReloads(lasts context.Context, log *slog.Logger) *reloads {
	r := &reloads{lasts: lasts, backlogs: newBacklogs(log), ending: map[string]chan struct{}{}, left: make(chan struct{})}
	close(r.left)
	return r
}

// retire closes in the background what next did not take over, once nobody uses it.
func (r *reloads) retire(old, next *generation, log *slog.Logger) {
	before, left, ended := r.left, make(chan struct{}), make(chan struct{})
	r.left = left
	var gone []string
	r.mu.Lock()
	for name := range old.namespaces {
		if !next.has(name) {
			gone = append(gone, name)
			r.ending[name] = ended
		}
	}
	r.mu.Unlock()
	r.leftover.Go(func() {
		r.awaitRequests(old, next.cfg.Shutdown.Timeout)
		<-before // they use what old took over
		close(left)
		if err := old.close(r.lasts, next, r.backlogs); err != nil {
			log.Warn("failed to close the previous configuration's namespaces or loaders", "generation", old.number, "error", err)
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		for _, name := range gone {
			delete(r.ending, name) // nobody could open another meanwhile
		}
		close(ended)
	})
}

// awaitRequests gives those of a generation as long as they would have at shutdown: a client
// may take hours, and a namespace that is taken out and put in again waits for this. Later ones
// find open what the next generation took over.
func (r *reloads) awaitRequests(old *generation, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(r.lasts, timeout)
	defer cancel()
	_ = old.requests.Drain(ctx) // fails only for being late
}

// room waits until a namespace that was taken out is closed, for one of its name.
func (r *reloads) room(ctx context.Context, name string) error {
	r.mu.Lock()
	ended := r.ending[name]
	r.mu.Unlock()
	if ended == nil {
		return nil
	}
	select {
	case <-ended:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("open namespace %s: the previous namespace of that name is still finishing requests: %w", name, context.Cause(ctx))
	}
}

// wait is for the end of the service, when no reload begins any more: it waits for the one
// under way and for what all have left.
func (r *reloads) wait() {
	r.one.Lock()
	defer r.one.Unlock()
	r.leftover.Wait()
}
