package wasm

import (
	"context"
	"math"
	"time"

	"github.com/cocache/cocache/loaders/wasm/hostcall"
	"github.com/cocache/cocache/runtime/loader"
)

// call is one call of a guest, or the start of one, as the engine sees it: the
// context that it runs under, and what names its end. It is used by one
// goroutine.
type call struct {
	*hostcall.Call
	spec   *Spec
	memory *memory // of the instance that is called
}

// begin waits until the tenant may compute, and starts the time of a call.
func (l *single) begin(ctx context.Context, s *slot, reqs []loader.Request) (*call, error) {
	task, err := l.spec.CPU.Start(ctx, reqs)
	if err != nil {
		return nil, err
	}
	s.call = &call{Call: l.host.Begin(ctx), spec: &l.spec}
	s.call.SetResources(s)
	s.call.SetTask(task)
	return s.call, nil
}

// budget is how many milliseconds the guest has, at least 1.
func (c *call) budget() uint32 {
	deadline, _ := c.Deadline()
	return uint32(min(max(time.Until(deadline).Milliseconds(), 1), math.MaxUint32))
}
