package wasm

import (
	"github.com/tetratelabs/wazero/api"

	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/sdk/abi"
)

// frames speaks to a guest in the frames of package abi.
type frames struct {
	alloc   api.Function
	load    api.Function
	loadAll api.Function // nil without a batch

	frame []byte // the last request's, reused
	stack [2]uint64
}

func (f *frames) bind(mod api.Module) {
	f.alloc = mod.ExportedFunction(abi.Alloc)
	f.load, f.loadAll = mod.ExportedFunction(abi.Load), mod.ExportedFunction(abi.LoadAll)
}

func (f *frames) call(c *call, mem api.Memory, kind abi.Kind, reqs []loader.Request) ([]loader.Outcome, error) {
	if err := f.send(c, mem, makeRequest(c, kind, reqs)); err != nil {
		return nil, err
	}
	fn := f.load
	if kind == abi.KindLoadAll {
		fn = f.loadAll
	}
	if err := fn.CallWithStack(c, f.stack[:]); err != nil {
		return nil, err
	}
	if f.stack[0] == 0 {
		return nil, c.outOfMemory()
	}
	return f.receive(c, mem, f.stack[0], len(reqs))
}

// send puts the request where the guest allocates room for it, and on the stack
// where that is.
func (f *frames) send(c *call, mem api.Memory, r *abi.Request) error {
	f.frame = abi.AppendRequest(f.frame[:0], r)
	size := uint32(len(f.frame))
	f.stack[0] = uint64(size)
	if err := f.alloc.CallWithStack(c, f.stack[:]); err != nil {
		return err
	}
	ptr := uint32(f.stack[0])
	if ptr == 0 {
		return c.outOfMemory()
	}
	if !mem.Write(ptr, f.frame) {
		return loader.Failf("bad frame: %s returned address %d, where %d bytes do not fit in memory", abi.Alloc, ptr, size)
	}
	f.stack = [2]uint64{uint64(ptr), uint64(size)}
	return nil
}

// receive reads the response where it lies. Nothing is allocated before every
// number in it was checked.
func (f *frames) receive(c *call, mem api.Memory, answer uint64, keys int) ([]loader.Outcome, error) {
	ptr, size := abi.Unpack(answer)
	frame, ok := mem.Read(ptr, size)
	if !ok {
		return nil, loader.Failf("bad frame: the response, %d bytes at %d, is outside the module's memory", size, ptr)
	}
	answers, err := abi.DecodeResponse(frame, keys)
	if err != nil {
		return nil, err
	}
	return outcomes(c, answers)
}
