package js

import (
	"context"
	"time"

	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/runtime/stack"
)

// grace is what a call in this process may take to stop after its time.
const grace = 50 * time.Millisecond

// trusted runs scripts in this process. A call that is over time is answered in
// time even when the engine does not stop at once; until it does it counts as
// one of the instances.
type trusted struct {
	gate   *gate
	script *guest.Script
}

func openTrusted(s *Spec) (*trusted, error) {
	program, err := guest.Compile(s.Name, s.Source)
	if err != nil {
		return nil, err
	}
	script := s.script()
	script.Program = program
	return &trusted{gate: newGate(s), script: &script}, nil
}

func (t *trusted) run(ctx context.Context, call func(context.Context, instance) error) error {
	if err := t.gate.enter(ctx); err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, t.gate.timeout)
	ended := make(chan error, 1)
	go func() { // close waits for it
		defer t.gate.leave()
		defer cancel()
		stack.Grow()
		ended <- call(limited, t.script)
	}()
	select {
	case err := <-ended:
		return t.gate.verdict(ctx, limited, err)
	case <-limited.Done():
	}
	late := time.NewTimer(grace)
	defer late.Stop()
	select {
	case err := <-ended:
		return t.gate.verdict(ctx, limited, err)
	case <-late.C:
		return t.gate.verdict(ctx, limited, limited.Err())
	}
}

// holds counts the calls that run: what they hold is part of this process.
func (t *trusted) holds() (instances int, memory int64) { return len(t.gate.places), 0 }

func (t *trusted) rest() {}

func (t *trusted) close() error { return t.gate.close() }
