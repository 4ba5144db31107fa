package wasm

import (
	"context"
	"time"

	"github.com/cocache/cocache/loaders/sched"
)

// trialKey is everything that can make one start of a module differ from another, unless the
// module uses its namespace's capabilities.
type trialKey struct {
	timeout   time.Duration
	memory    int64
	fuel      int64
	abi       ABI
	isolation Isolation
	// hasSettings matters because reading an empty environment does not count as using a capability.
	hasSettings bool
}

// try starts one instance, to see that it can, unless another loader has done so under the same
// conditions. The instance is not kept: of many namespaces, few are read soon.
func (l *single) try(ctx context.Context) error {
	key := trialKey{l.spec.Timeout, l.spec.MaxMemory, l.spec.MaxFuel, l.spec.ABI, l.spec.Isolation, len(l.spec.Capabilities.Settings) > 0}
	if _, passed := l.program.trials.Load(key); passed {
		return nil
	}
	slot, err := l.pool.acquire(ctx)
	if err != nil {
		return err
	}
	defer l.pool.release(slot)
	interruptible := slot.interruptible(ctx)
	defer interruptible.Cancel(nil)
	ctx = interruptible
	c := l.begin(ctx, slot) // without a task, so that a tenant over its share cannot make a reload fail
	defer c.End()
	var stopwatch sched.Stopwatch
	stopwatch.Start()
	defer func() { l.spec.CPU.Charge(stopwatch.Stop()) }()
	if err := l.start(c, slot); err != nil {
		return err
	}
	if !c.UsedCapabilities() {
		l.program.trials.Store(key, nil)
	}
	slot.retire()
	return nil
}
