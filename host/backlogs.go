package host

import (
	"context"
	"fmt"
	"log/slog"
	"sync"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/runtime/cache"
)

// backlogs delivers the pending invalidations of namespaces that a reload or the
// shutdown has closed. Other instances may still be serving those namespaces.
type backlogs struct {
	log      *slog.Logger
	flushing sync.WaitGroup

	mu    sync.Mutex
	names map[cache.Backlog]string // guarded by mu
}

func newBacklogs(log *slog.Logger) *backlogs {
	return &backlogs{log: log, names: map[cache.Backlog]string{}}
}

// retire closes a namespace and retries its backlog in the background until ctx ends.
func (b *backlogs) retire(ctx context.Context, name string, space cache.Space) error {
	backlog, err := cache.Retire(ctx, space)
	if n := backlog.Len(); n > 0 {
		b.log.Warn("namespace closed with pending invalidations; still retrying", "namespace", name, "pending", n)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.names[backlog] = name
	b.flushing.Go(func() {
		backlog.Flush(ctx)
		b.mu.Lock()
		defer b.mu.Unlock()
		delete(b.names, backlog)
	})
	return err
}

// admit refuses a store under the name of a removed cache that has a backlog,
// because a retry would delete the store's data.
func (b *backlogs) admit(ns config.Namespace) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	for backlog, name := range b.names {
		if name == ns.Name && ns.Policy.Type.Sole() && backlog.Len() > 0 {
			return fmt.Errorf("open namespace %s: a removed cache of that name has pending invalidations, which would delete "+
				"data of this %s; reload when Redis has recovered, or use another name", name, ns.Policy.Type)
		}
	}
	return nil
}

// handOver gives a newly opened namespace the backlogs left under its name.
func (b *backlogs) handOver(n *namespace) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for backlog, name := range b.names {
		if name == n.cfg.Name && n.space != nil {
			backlog.CopyTo(n.space)
		}
	}
}

// err returns the error of a failing retry, in g or in a closed namespace.
func (b *backlogs) err(g *generation) error {
	for _, n := range g.namespaces {
		if n.space == nil {
			continue
		}
		if err := cache.BacklogOf(n.space).Err(); err != nil {
			return err
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for backlog := range b.names {
		if err := backlog.Err(); err != nil {
			return err
		}
	}
	return nil
}
