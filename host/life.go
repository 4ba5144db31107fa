package host

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/cocache/cocache/host/internal/memory"
	"github.com/cocache/cocache/loaders/child"
)

// lifeStage is how far the service is on its way to the end.
type lifeStage = int32

const (
	starting lifeStage = iota // whoever comes waits for a moment, and is told so
	serving
	leaving  // not ready, still serving
	draining // requests under way only
)

// startPatience is how long a request waits for a service that was just started. Most are
// open within that, and nobody who starts one and asks it at once hears of it.
const startPatience = 3 * time.Second

// awaitStart waits until everything is open, but not for long, nor for what will not be.
func (h *Host) awaitStart() {
	select {
	case <-h.opened:
		return
	default:
	}
	timer := time.NewTimer(startPatience)
	defer timer.Stop()
	select {
	case <-h.opened:
	case <-h.stays.Done():
	case <-timer.C:
	}
}

// Run serves until ctx ends, or Drain is called, and then drains: not ready at once,
// serving on for shutdown.delay while connected clients are sent away, then only what is
// under way for up to shutdown.timeout. What takes longer is cut off, and no error.
func (h *Host) Run(ctx context.Context) error {
	defer context.AfterFunc(ctx, h.Drain)()
	defer h.attend()()
	var at []any
	for _, f := range h.fronts {
		at = append(at, f.name, f.listener.Addr().String())
	}
	h.log.Info("serving", append(at, "namespaces", len(h.now.Load().namespaces))...)
	h.manager.Ready(h.summary())
	select {
	case err := <-h.served:
		return err
	case <-h.stays.Done():
	}
	shutdown := h.now.Load().cfg.Shutdown
	h.log.Info("draining", "delay", shutdown.Delay, "timeout", shutdown.Timeout)
	h.manager.Stopping("draining")
	for _, f := range h.fronts { // a balancer only stops sending new connections
		f.server.Dismiss(shutdown.Delay)
	}
	h.life.Store(leaving)
	time.Sleep(shutdown.Delay)
	return h.shut()
}

// attend does what goes on beside the requests, until the function it returns is called.
func (h *Host) attend() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var under sync.WaitGroup
	under.Go(func() { h.status(ctx) }) // that Redis was there counts, though nobody asked
	under.Go(func() { h.obey(ctx) })
	under.Go(func() { memory.Follow(ctx, memory.ContainerLimit, h.log) })
	under.Go(func() { h.watch(ctx) })
	under.Go(func() { h.logs.Run(ctx) })
	under.Go(func() { h.monitorStorage(ctx) })
	under.Go(func() { child.BuryOrphans(ctx) })
	under.Go(func() { h.manager.Watch(ctx, h.well) })
	return func() { cancel(); under.Wait() }
}

// well finds out whether the namespaces still answer: one whose locks are never given
// back does not. Redis may be away.
func (h *Host) well(ctx context.Context) error {
	answered := make(chan struct{})
	go func() {
		defer close(answered)
		for _, n := range h.now.Load().namespaces {
			if n.space != nil {
				n.space.Stats()
			}
		}
	}()
	select {
	case <-answered:
		return nil
	case <-ctx.Done():
		return errors.New("a namespace is not responding")
	}
}

// summary is what systemd shows.
func (h *Host) summary() string {
	g := h.now.Load()
	return fmt.Sprintf("serving %d namespaces, configuration generation %d", len(g.namespaces), g.number)
}

// Drain ends Run in good order, and before that Open. A reload under way is given up.
func (h *Host) Drain() { h.leave(ErrEnding) }

// shut takes no request any more, and gives what is under way its time. Done once, it does
// nothing.
func (h *Host) shut() error {
	if h.life.Swap(draining) == draining {
		return nil
	}
	time.AfterFunc(h.now.Load().cfg.Shutdown.Timeout, h.cutOff)
	err := sideBySide(h.fronts, func(f *front) error { return f.shutdown(h.lasts) })
	h.servers.Wait()
	return h.late(err)
}

// late tells the log of what had no time left. That is as it was configured, and no error.
func (h *Host) late(err error) error {
	if err == nil || h.lasts.Err() == nil {
		return err
	}
	h.log.Warn("shutdown.timeout expired; canceled the remaining work", "error", err)
	return nil
}
