package wasm

import (
	"context"

	"github.com/tetratelabs/wazero/api"

	"github.com/cocache/cocache/loaders/wasm/gate"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/sdk/abi"
)

// maxCalls is how many calls an instance serves. A guest that loses a little
// memory with each starts anew before it runs out.
const maxCalls = 100_000

// dialect is how an instance is spoken to: in frames, as an Extism plug-in, or as
// a WASI command.
type dialect interface {
	// bind finds the functions that call needs.
	bind(mod api.Module)
	// call makes one call. An error of one key is in its outcome; an error
	// beside them means that the instance is spent.
	call(c *call, mem api.Memory, kind abi.Kind, reqs []loader.Request) ([]loader.Outcome, error)
}

// instance is one running copy of the module, for one call at a time.
type instance struct {
	dialect
	module api.Module
	memory *memory
	fuel   api.MutableGlobal

	calls int
	stack int32  // the stack allowance, which grows up to maxStack
	begun uint32 // the size of the memory when it had started
	limit uint32 // the size at which it counts as grown
	image *image // for Reset, when there can be one
}

func newInstance(d dialect, mod api.Module, mem *memory, spec *Spec) *instance {
	d.bind(mod)
	// A start section had the gate's room, which is that of the default.
	mutable(mod, gate.StackGlobal).Set(api.EncodeI32(initialStack))
	return &instance{
		dialect: d, module: mod, memory: mem, stack: initialStack, fuel: mutable(mod, gate.FuelGlobal), limit: uint32(min(spec.MaxMemory/2, 1<<31)),
	}
}

// mutable is a global that the gate exports.
func mutable(mod api.Module, name string) api.MutableGlobal {
	return mod.ExportedGlobal(name).(api.MutableGlobal)
}

// started takes the measure of what an instance needs without having served.
func (i *instance) started(c *call) {
	c.Settle(api.DecodeI32(i.fuel.Get()))
	i.begun = i.module.Memory().Size()
}

// worn says that an instance has served long enough, or keeps so much of what it
// did that the next call might not find room.
func (i *instance) worn() bool {
	size := i.module.Memory().Size()
	return i.calls >= maxCalls || size > i.begun && size > i.limit
}

func (i *instance) close() {
	_ = i.module.Close(context.Background())
	i.memory.Free()
}

// run makes one call under the fuel that the call has; see dialect.
func (i *instance) run(c *call, kind abi.Kind, reqs []loader.Request) ([]loader.Outcome, error) {
	i.calls++
	c.memory = i.memory
	i.memory.refused = false
	i.fuel.Set(api.EncodeI32(c.Ration()))
	out, err := i.dialect.call(c, i.module.Memory(), kind, reqs)
	c.Settle(api.DecodeI32(i.fuel.Get()))
	return out, err
}
