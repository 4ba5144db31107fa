package wasm

import (
	"bytes"

	"github.com/tetratelabs/wazero/api"
)

// Isolation is what a call leaves to the next one of the same instance.
type Isolation string

const (
	// Pooled leaves the guest's memory as it is, which is cheapest and lets a
	// guest keep what it has prepared.
	Pooled Isolation = "pooled"
	// Reset sets memory and globals back to where they were before the first
	// call.
	Reset Isolation = "reset"
	// Fresh gives each call an instance of its own.
	Fresh Isolation = "fresh"
)

// image is what an instance is set back to.
type image struct {
	memory  []byte
	globals []global
}

type global struct {
	api.MutableGlobal
	value uint64
}

func (i *instance) takeImage(globals []string) {
	mem, _ := i.module.Memory().Read(0, i.begun)
	i.image = &image{memory: bytes.Clone(mem)}
	for _, name := range globals {
		g := mutable(i.module, name)
		i.image.globals = append(i.image.globals, global{g, g.Get()})
	}
}

// reset restores the image, and reports whether it could. A memory does not shrink, and what is not in an
// image cannot be set back.
func (i *instance) reset() bool {
	if i.image == nil || i.module.Memory().Size() > i.begun {
		return false
	}
	for _, g := range i.image.globals {
		g.Set(g.value)
	}
	return i.module.Memory().Write(0, i.image.memory)
}
