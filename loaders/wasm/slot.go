package wasm

import (
	"context"
	"slices"
	"time"

	"github.com/tetratelabs/wazero/api"

	"github.com/cocache/cocache/internal/lazyctx"
	"github.com/cocache/cocache/loaders/loadmem"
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
	pool   *pool
	inst   *instance       // nil until the instance is started and after it is retired
	call   *call           // nil while idle
	holder *loadmem.Holder // its part of the memory of all loaders; may be nil

	// Guarded by pool.mu.
	instanceBytes int64 // in use until the instance is closed
	callBytes     int64 // in use until the call ends
	reserved      int64 // of the pool's shared budget
	overflow      bool  // runs outside the shared budget
	idleSince     time.Time
	held          loadmem.Size     // by holder, for the instance
	buffers       int64            // held by holder, for the call
	ctx           *lazyctx.Context // of the call; may be nil
	waitedBefore  *time.Duration   // by holder, when a response of the call first waited; nil if none has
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
	s.returnBuffers(s.buffers)
	s.holder.Shrink(s.held)
	s.held = loadmem.Size{}
}

// interruptible returns the context for the slot's call, which ends if the call is ended for lack of memory.
func (s *slot) interruptible(ctx context.Context) *lazyctx.Context {
	own := new(lazyctx.Context)
	own.Begin(ctx)
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	s.ctx = own
	if s.holder.Err() != nil {
		own.Cancel(nil)
	}
	return own
}

// end stops the slot's call, whose release then closes the instance.
func (s *slot) end(error) {
	s.pool.mu.Lock()
	if s.ctx != nil {
		s.ctx.Cancel(nil)
	}
	s.pool.mu.Unlock()
	s.closeIfIdle()
}

func (s *slot) closeIfIdle() bool {
	p := s.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.Index(p.idle, s)
	if i >= 0 {
		p.evict(i, causeServiceMemory)
	}
	return i >= 0
}

// grow reserves memory for the lifetime of the instance. It fails only if the
// current call ends while it waits.
func (s *slot) grow(size loadmem.Size) error { return s.growBy(size.Mapped+size.Heap, size) }

// growBlocks reserves memory for an Extism plug-in's blocks. It can discard those so fast that they cause twice the
// usual garbage.
func (s *slot) growBlocks(bytes int64) error {
	return s.growBy(bytes, loadmem.Size{Heap: bytes + bytes/2})
}

// growBy takes bytes of the pool's budget, and size of the memory of all loaders.
func (s *slot) growBy(bytes int64, size loadmem.Size) error {
	p := s.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := s.charge(s.call, &s.instanceBytes, bytes); err != nil {
		return err
	}
	if err := s.hold(s.call, size); err != nil {
		return err
	}
	s.held.Mapped += size.Mapped
	s.held.Heap += size.Heap
	return nil
}

func (s *slot) growMemory(bytes int64) error { return s.grow(loadmem.Size{Mapped: bytes}) }
func (s *slot) growHeap(bytes int64) error   { return s.grow(loadmem.Size{Heap: bytes}) }

// reserveInitialStack concerns only the pool's budget. Most instances use little of that stack, and it would be the
// larger part of each small one.
func (s *slot) reserveInitialStack() error {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	return s.charge(s.call, &s.instanceBytes, stackFactor*initialStack)
}

// Reserve implements hostcall.Resources.
func (s *slot) Reserve(ctx context.Context, bytes int64) error {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	if err := s.charge(ctx, &s.callBytes, bytes); err != nil || s.callBytes <= loadmem.SmallBuffers {
		return err
	}
	if err := s.hold(ctx, loadmem.Size{Heap: bytes}); err != nil {
		return err
	}
	s.buffers += bytes
	return nil
}

// charge waits for room in the pool's own budget. It requires pool.mu.
func (s *slot) charge(ctx context.Context, counter *int64, bytes int64) error {
	p := s.pool
	if !s.cover(bytes) {
		s.holder.SetBlocked(true)
		defer s.holder.SetBlocked(false)
		err := p.waitForMemory(ctx, func(ctx context.Context) error {
			for !s.cover(bytes) {
				if err := p.wait(ctx); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	*counter += bytes
	return nil
}

func (s *slot) cover(more int64) bool { return s.pool.cover(s, s.instanceBytes+s.callBytes+more) }

// hold waits for room in the memory of all loaders. It requires pool.mu.
func (s *slot) hold(ctx context.Context, size loadmem.Size) error {
	if s.holder.TryGrow(size) {
		return nil
	}
	if _, isGuest := ctx.(guestContext); !isGuest && s.waitedBefore == nil {
		s.waitedBefore = new(s.holder.Waited()) // the call's time goes on meanwhile
	}
	return s.pool.waitForMemory(ctx, func(ctx context.Context) error {
		s.pool.mu.Unlock()
		defer s.pool.mu.Lock()
		return s.holder.Grow(ctx, size)
	})
}

// failIfDelayed blames the ceiling for a call's timeout, if its responses have waited for memory for a quarter of it.
func (s *slot) failIfDelayed(timeout time.Duration) {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	if s.waitedBefore != nil && s.holder.Waited()-*s.waitedBefore >= timeout/4 {
		s.holder.Fail()
	}
}

// guestContext is a call, whose time can stand still.
type guestContext interface {
	AwaitShared(func(context.Context) error) error
}

// waitForMemory calls wait, and admits no call meanwhile. If ctx is a call, its guest is waiting, and its
// time stands still.
func (p *pool) waitForMemory(ctx context.Context, wait func(context.Context) error) error {
	p.starved++
	defer func() {
		p.starved--
		p.notify()
	}()
	if guest, ok := ctx.(guestContext); ok {
		return guest.AwaitShared(wait)
	}
	return wait(ctx)
}

// Release implements hostcall.Resources.
func (s *slot) Release(bytes int64) {
	p := s.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	s.callBytes -= bytes
	s.returnBuffers(min(bytes, s.buffers))
	p.setReserved(s, max(s.reserved-bytes, 0))
	p.notify()
}

// returnBuffers requires pool.mu.
func (s *slot) returnBuffers(bytes int64) {
	s.buffers -= bytes
	s.holder.Shrink(loadmem.Size{Heap: bytes})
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
	if more < missing || s.growHeap(stackFactor*int64(more)) != nil {
		return false
	}
	s.inst.stack += more
	mutable(s.inst.module, gate.StackGlobal).Set(api.EncodeI32(more - missing))
	return true
}
