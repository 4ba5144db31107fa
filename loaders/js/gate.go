package js

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/cocache/cocache/internal/units"
	"github.com/cocache/cocache/internal/wait"
	"github.com/cocache/cocache/runtime/loader"
)

// gate lets in as many calls at once as MaxInstances allows, and none once it
// is closed.
type gate struct {
	name    string // of the script
	timeout time.Duration
	places  chan struct{} // one element per running call

	mu     sync.Mutex
	closed bool           // guarded by mu
	calls  sync.WaitGroup // Add only under mu, and not once closed
}

func newGate(s *Spec) *gate {
	return &gate{name: s.Name, timeout: s.Timeout, places: make(chan struct{}, s.MaxInstances)}
}

func (g *gate) enter(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if !wait.Send(ctx, g.places, struct{}{}) {
		return ctx.Err()
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		<-g.places
		return fmt.Errorf("call script %s: %w", g.name, ErrClosed)
	}
	g.calls.Add(1)
	return nil
}

func (g *gate) leave() {
	<-g.places
	g.calls.Done()
}

// close refuses new calls and waits for those under way.
func (g *gate) close() error {
	g.mu.Lock()
	g.closed = true
	g.mu.Unlock()
	// The goroutine outlives a close that fails, as the calls do it waits for.
	ended := make(chan struct{})
	go func() {
		g.calls.Wait()
		close(ended)
	}()
	late := time.NewTimer(g.timeout + closeGrace)
	defer late.Stop()
	select {
	case <-ended:
		return nil
	case <-late.C:
		return fmt.Errorf("close script %s: timed out waiting for a running call", g.name)
	}
}

// verdict tells the caller's end of a call from the limit's. limited is the
// context of the call, made of ctx.
func (g *gate) verdict(ctx, limited context.Context, err error) error {
	if err == nil || limited.Err() == nil || !errors.Is(err, context.Canceled) && !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	if ended := ctx.Err(); ended != nil {
		return ended
	}
	return &loader.Error{
		Kind: loader.TimedOut, Limit: loader.LimitTimeout, Value: units.DurationText(g.timeout),
		Message: "the script timed out",
	}
}
