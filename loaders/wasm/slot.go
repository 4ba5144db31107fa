package wasm

import (
	"context"
	"time"

	"github.com/tetratelabs/wazero/api"

	"github.com/cocache/cocache/loaders/wasm/gate"
	"github.com/cocache/cocache/loaders/wasm/hostcall"
)

const (
	// initialStack is the call stack that a new instance may use before it has to
	// reserve more.
	initialStack = 32 << 10
	// stackFactor converts a stack allowance to host memory: the engine keeps one
	// stack per exported function and grows each by doubling.
	stackFactor = 4
)

// slot is the place of one instance in a pool. It accounts for the memory that a
// guest can make its host allocate: linear memory, tables, stack and buffers.
type slot struct {
	pool *pool
	inst *instance // nil until the instance is started and after it is retired
	call *call     // nil while idle

	// Guarded by pool.mu.
	instanceBytes int64 // in use until the instance is closed
	callBytes     int64 // in use until the call ends
	reserved      int64 // of the pool's shared budget
	overflow      bool  // runs outside the shared budget
	idleSince     time.Time
}

var _ hostcall.Resources = (*slot)(nil)

// retire closes the slot's instance.
func (s *slot) retire() {
	s.inst.close()
	s.inst = nil
}

// clear prepares a slot whose instance was retired for another one. It keeps its reservation.
func (s *slot) clear() {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	s.instanceBytes, s.callBytes = 0, 0
}

// grow reserves memory for the lifetime of the instance. It fails only if the
// current call ends while it waits.
func (s *slot) grow(bytes int64) error { return s.charge(s.call, &s.instanceBytes, bytes) }

// Reserve implements hostcall.Resources.
func (s *slot) Reserve(ctx context.Context, bytes int64) error {
	return s.charge(ctx, &s.callBytes, bytes)
}

func (s *slot) charge(ctx context.Context, counter *int64, bytes int64) error {
	p := s.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	covered := func() bool { return p.cover(s, s.instanceBytes+s.callBytes+bytes) }
	if !covered() {
		p.starved++
		defer func() {
			p.starved--
			p.notify()
		}()
		for !covered() {
			if err := p.waitForMemory(ctx); err != nil {
				return err
			}
		}
	}
	*counter += bytes
	return nil
}

// waitForMemory is wait. If ctx is a call, its guest is waiting, and its time stands still.
func (p *pool) waitForMemory(ctx context.Context) error {
	if guest, ok := ctx.(interface {
		AwaitShared(func(context.Context) error) error
	}); ok {
		return guest.AwaitShared(p.wait)
	}
	return p.wait(ctx)
}

// Release implements hostcall.Resources.
func (s *slot) Release(bytes int64) {
	p := s.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	s.callBytes -= bytes
	p.setReserved(s, max(s.reserved-bytes, 0))
	p.notify()
}

// SetBlocked implements hostcall.Resources.
func (s *slot) SetBlocked(blocked bool) {
	p := s.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	if blocked {
		p.computing--
		p.notify()
	} else {
		p.computing++
	}
}

// GrowStack implements hostcall.Resources. The allowance at least doubles.
func (s *slot) GrowStack(missing int32) bool {
	if s.inst == nil { // a start section runs with the gate's fixed allowance
		return false
	}
	more := min(max(missing, s.inst.stack), maxStack(s.call.spec.MaxMemory)-s.inst.stack)
	if more < missing || s.grow(stackFactor*int64(more)) != nil {
		return false
	}
	s.inst.stack += more
	mutable(s.inst.module, gate.StackGlobal).Set(api.EncodeI32(more - missing))
	return true
}
