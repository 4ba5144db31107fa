package registry

import (
	"context"
	"time"

	"github.com/cocache/cocache/host/figures"
	"github.com/cocache/cocache/internal/invalidation"
	"github.com/cocache/cocache/internal/keystats"
)

// observer is the cache.Observer of an entry, with the optional methods that the cache looks for.
type observer struct {
	*figures.Recorder
	entry *entry
}

func (e *entry) observer() observer { return observer{&e.counters, e} }

// Load implements cache.Observer.
func (o observer) Load(took time.Duration) {
	o.entry.origins.Load(took) // first, so that a report's bound covers its histogram
	o.Recorder.Load(took)
}

// KeyStats makes the cache report its keys.
func (o observer) KeyStats() *keystats.Namespace { return o.entry.keyStats }

// Invalidated implements invalidation.Observer.
func (o observer) Invalidated(ctx context.Context, kind invalidation.Kind, names []string) {
	o.entry.registry.opts.Invalidations.Record(ctx, o.entry.name, kind, names...)
}
