package extism

import (
	"encoding/binary"

	"github.com/cocache/cocache/runtime/loader"
)

// The functions below are called for each eight bytes that a plug-in moves.

func inputLength(c *call, stack []uint64) { stack[0] = uint64(len(c.input)) }

// inputOffset gives the input as a block too, which some languages read it as.
func inputOffset(c *call, stack []uint64) {
	if c.inputBlock == 0 {
		c.inputBlock = c.memory.add([]byte(c.input))
	}
	stack[0] = c.inputBlock
}

// inputLoad8 answers 0 past the input's end, as Extism's other hosts do.
func inputLoad8(c *call, stack []uint64) {
	offset := stack[0]
	stack[0] = 0
	if offset < uint64(len(c.input)) {
		stack[0] = uint64(c.input[offset])
	}
}

// inputLoad64 answers 0 for eight bytes of which one is past the input's end.
func inputLoad64(c *call, stack []uint64) {
	offset := stack[0]
	stack[0] = 0
	if size := uint64(len(c.input)); size >= 8 && offset <= size-8 {
		stack[0] = binary.LittleEndian.Uint64([]byte(c.input[offset : offset+8]))
	}
}

func alloc(c *call, stack []uint64) {
	size := stack[0]
	stack[0] = c.memory.alloc(size)
	c.work(int(size))
}

func free(c *call, stack []uint64) { c.free(stack[0]) }

// free leaves the output alone: it is needed until the call ends, and is given
// away then.
func (c *call) free(offset uint64) {
	if offset != c.outputBlock {
		c.memory.free(offset)
	}
}

func length(c *call, stack []uint64) { stack[0] = uint64(len(c.memory.whole(stack[0]))) }

func load8(c *call, stack []uint64) { stack[0] = uint64(c.view("load_u8", stack[0], 1)[0]) }

func load64(c *call, stack []uint64) {
	stack[0] = binary.LittleEndian.Uint64(c.view("load_u64", stack[0], 8))
}

func store8(c *call, stack []uint64) { c.view("store_u8", stack[0], 1)[0] = byte(stack[1]) }

func store64(c *call, stack []uint64) {
	binary.LittleEndian.PutUint64(c.view("store_u64", stack[0], 8), stack[1])
}

// view ends the plug-in when no block has all of the bytes.
func (c *call) view(what string, offset, size uint64) []byte {
	b, ok := c.memory.view(offset, size)
	if !ok {
		panic(loader.Failf("%s: %d bytes at offset %d are not inside one block returned by alloc", what, size, offset))
	}
	return b
}

// outputSet takes no copy: what the plug-in writes afterwards counts too.
func outputSet(c *call, stack []uint64) {
	offset, size := stack[0], stack[1]
	c.output, c.outputBlock = nil, 0
	if size > 0 {
		c.output = c.view("output_set", offset, size)
		c.outputBlock = c.memory.at(offset).offset
	}
}

// errorSet with 0 takes an error back.
func errorSet(c *call, stack []uint64) {
	c.failed, c.failure = stack[0] != 0, message(c.memory.whole(stack[0]))
}

func errorGet(c *call, stack []uint64) { stack[0] = c.memory.add([]byte(c.failure)) }

// message is as much of a text as is ever shown: one byte more than is kept, so
// that loader.Clean sees that it has to cut.
func message(b []byte) string { return string(b[:min(len(b), loader.MaxMessage+1)]) }
