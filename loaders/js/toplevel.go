package js

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/internal/sched"
	"github.com/cocache/cocache/loaders/js/guest"
)

// timeTopLevel returns the top level's CPU time, which a busy machine does not inflate. If the top level
// waits for a timer, every load would wait too, so the elapsed time counts.
func (l *single) timeTopLevel(ctx context.Context) (took time.Duration, err error) {
	err = l.execute(ctx, guest.Call{Derive: l.spec.KeyFunction}, func(ctx context.Context, i instance, _ *host, c guest.Call) error {
		var h timingHost
		began := time.Now()
		_, err := i.Inspect(ctx, &h, c)
		took = time.Duration(h.cpu.Load())
		if h.slept.Load() {
			took = time.Since(began)
		}
		return err
	})
	return took, err
}

// timingHost measures a top level. It grants nothing, so that no request or log line is repeated.
type timingHost struct {
	denyingHost
	stopwatch sched.Stopwatch // of a trusted script
	cpu       atomic.Int64
	slept     atomic.Bool
}

// AddCPUTime receives a worker's measurement.
func (h *timingHost) AddCPUTime(cpu time.Duration) { h.cpu.Add(int64(cpu)) }

// Occupy begins a turn of a trusted script.
func (h *timingHost) Occupy(context.Context) error {
	h.stopwatch.Start()
	return nil
}

// Vacate ends the turn.
func (h *timingHost) Vacate() { h.AddCPUTime(h.stopwatch.Stop()) }

// Observe implements guest.Observer.
func (h *timingHost) Observe(activity guest.Activity) {
	if activity == guest.Asleep {
		h.slept.Store(true)
	}
}
