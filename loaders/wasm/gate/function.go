package gate

import (
	"encoding/binary"
	"errors"
	"slices"
)

// function is one function while it is written anew. Its body stands in a block
// of its own, which every way out of it leaves, so that the meters can be read
// in one place; and each loop stands in a second one, see loop.
type function struct {
	m         *module
	r         *reader
	code      code // the body, as far as it is written
	signature Signature
	locals    uint32 // of the guest, parameters included
	groups    int    // of declarations
	// declared is the declarations of the locals, as they were.
	declared []byte
	blocks   []block
	depth    uint32 // blocks that are open in code
	begin    int    // of code in the function as it is written
	lines    []sourceLine
	meter
	flow
	basicBlock basicBlock
	scratch    scratch
}

// block is an open block of the guest.
type block struct {
	op     opcode
	depth  uint32 // of its label in code
	loops  int    // that are open, with it
	values int    // that a branch to it takes along
	// paid is the charge that every way to its beginning has passed.
	paid int

	nesting int      // loops and conditions that are open, with it
	start   position // of its first instruction
	entries entries
}

// rewriteCode writes the code section, the gate's own functions last.
func (m *module) rewriteCode(own []helper) ([]byte, error) {
	r := m.code
	if r == nil {
		r = &reader{data: []byte{0}}
	}
	n := r.count(2, "function bodies", maxFunctions)
	if n != len(m.functions) {
		r.failf("the module declares %d functions but contains %d function bodies", len(m.functions), n)
	}
	if r.err != nil {
		return nil, r.err
	}
	out := binary.AppendUvarint(nil, uint64(n+len(own)))
	f := &function{m: m}
	for i := range n {
		index := len(m.imports) + i
		body, err := f.rewrite(r.part(int(r.u32())), m.types[m.functions[i]])
		if e, ok := errors.AsType[*Error](err); ok {
			return nil, &Error{e.Offset, m.describe(index) + ": " + e.Message}
		}
		m.charge(r, index, f)
		if r.err != nil {
			return nil, r.err
		}
		out = binary.AppendUvarint(out, uint64(len(body)))
		m.lines.place(f.lines, len(out)+f.begin)
		out = append(out, body...)
	}
	for _, h := range own {
		out = append(binary.AppendUvarint(out, uint64(len(h.code))), h.code...)
	}
	return out, r.end()
}

func (f *function) rewrite(r *reader, t Signature) ([]byte, error) {
	*f = function{
		m: f.m, r: r, signature: t, code: f.code[:0], blocks: f.blocks[:0], lines: f.lines[:0],
		meter: meter{charges: append(f.charges[:0], charge{}), direct: true},
	}
	f.readLocals()
	f.blocks = append(f.blocks, block{op: opBlock, values: len(t.Results)})
	f.depth = 1
	var i instruction
	for r.err == nil && len(f.blocks) > 0 {
		r.next(&i)
		f.check(&i)
		if r.err == nil {
			f.instruction(&i)
		}
	}
	f.limit()
	if err := r.end(); err != nil {
		return nil, err
	}
	return f.metered(), nil
}

func (f *function) readLocals() {
	r := f.r
	f.groups = r.count(2, "groups of local variables", maxLocals)
	from := r.at
	total := len(f.signature.Params)
	for range f.groups {
		n := r.u32()
		r.valueType(r.byte())
		if total += int(min(n, maxLocals+1)); total > maxLocals {
			r.failf("it has more than %d local variables: split the function, or build with optimization", maxLocals)
		}
		if r.err != nil {
			return
		}
	}
	f.locals, f.declared = uint32(total), r.data[from:r.at]
}

// instruction writes one instruction of the guest.
func (f *function) instruction(i *instruction) {
	f.count(i)
	f.follow(i)
	if l, ok := f.m.lines.take(i.at - f.m.code.base); ok {
		l.address = uint32(len(f.code))
		f.lines = append(f.lines, l)
	}
	f.splitBefore(i)
	switch i.op {
	case opBlock:
		f.open(i)
	case opIf:
		f.pay()
		f.open(i)
	case opElse:
		f.pay()
		f.otherwise()
	case opLoop:
		f.pay()
		f.loop(i)
	case opEnd:
		f.pay()
		f.end()
	case opBr, opBrIf, opBrTable, opReturn:
		f.pay()
		f.branch(i)
	case opCall:
		f.copyArguments(f.m.calledType(i).Params)
		fallthrough
	case opRefFunc:
		i.a = f.m.renumbered(f.r, i.a)
		f.code.add(i)
	case opCallIndirect:
		f.copyArguments(slices.Concat(f.m.calledType(i).Params, i32s(1))) // with the index into the table
		f.code.add(i)
	case opMemoryFill:
		f.code.with(opCall, f.m.own(helpFill))
	case opMemoryCopy:
		f.code.with(opCall, f.m.own(helpCopy))
	case opMemoryInit, opTableInit, opTableCopy, opTableGrow, opTableFill:
		f.code.with(opCall, f.m.own(helpBulk))
		f.code.add(i)
	default:
		f.compute(i)
	}
}

func (f *function) open(i *instruction) {
	f.push(i, f.current)
	f.code.add(i)
}

func (f *function) push(i *instruction, paid int) {
	outer := f.blocks[len(f.blocks)-1]
	nesting := outer.nesting
	if i.op != opBlock {
		nesting++
	}
	if nesting > maxNesting {
		f.r.failf("loops and conditions are nested more than %d deep: %s", maxNesting, splitAdvice)
	}
	if len(f.blocks) > maxBlockNesting {
		f.r.failf("blocks are nested more than %d deep: %s", maxBlockNesting, splitAdvice)
	}
	if i.number >= 0 {
		t := f.m.types[i.number]
		f.carried += len(t.Params) + len(t.Results)
	}
	loops := outer.loops
	if i.op == opLoop {
		loops++
		f.loops = max(f.loops, loops)
	}
	f.blocks = append(f.blocks, block{
		op: i.op, depth: f.depth, loops: loops, values: f.m.carried(i), paid: paid,
		nesting: nesting, start: f.position,
	})
	f.depth++
}

// carried is how many values a branch to a block takes along: those that the
// block leaves, or those that a loop begins with.
func (m *module) carried(i *instruction) int {
	switch {
	case i.number >= 0 && i.op == opLoop:
		return len(m.types[i.number].Params)
	case i.number >= 0:
		return len(m.types[i.number].Results)
	case i.op == opLoop || i.number == typeEmpty-0x80:
		return 0
	}
	return 1
}

func (f *function) otherwise() {
	top := &f.blocks[len(f.blocks)-1]
	if top.op != opIf {
		f.r.failf("else without a matching if")
	}
	top.op, f.current = opElse, top.paid
	f.code.op(opElse)
}

func (f *function) end() {
	top := f.blocks[len(f.blocks)-1]
	f.blocks = f.blocks[:len(f.blocks)-1]
	f.depth--
	f.code.op(opEnd)
	if top.op == opLoop {
		f.depth--
		f.code.op(opEnd)
	}
	f.current = top.paid
}

// loop puts a second loop around the guest's. A turn only counts, in a local
// variable; when that has reached its allowance the turn leaves to the outer
// loop, which settles the account, perhaps pauses, and enters again. With the
// call outside, the engine keeps the loop's variables in registers: a call at
// the header itself makes short loops several times slower.
func (f *function) loop(i *instruction) {
	paid := f.current
	c := &f.code
	c.add(i)
	f.depth++
	c.with(opLocalGet, f.counter())
	c.constant(opI32Const, allowance)
	c.op(opI32LtU)
	c.begin(opIf)
	c.op(opElse) // the way that is taken most comes first: the engine arranges registers for it
	c.with(opLocalGet, f.counter())
	c.with(opCall, f.m.own(helpSettle))
	c.constant(opI32Const, 0)
	c.with(opLocalSet, f.counter())
	c.op(opEnd)
	f.push(i, paid)
	c.add(i)
	c.with(opLocalGet, f.counter())
	c.constant(opI32Const, allowance)
	c.op(opI32GeU)
	if i.number < 0 {
		c.branchIf(1)
	} else { // it may take values, which have to come along
		c.with(opBrIf, 1)
	}
	f.charge(1)
}

// branchIf is br_if to a block that takes no values, in a form for which the
// engine finds better code.
func (c *code) branchIf(label uint32) {
	c.begin(opIf)
	c.with(opBr, label+1)
	c.op(opEnd)
}

// branch writes a jump with its labels as they are now.
func (f *function) branch(i *instruction) {
	switch {
	case i.op == opReturn:
		f.code.with(opBr, f.depth-1)
	case i.op == opBrTable:
		for n, l := range i.table {
			i.table[n] = f.label(l)
		}
		f.code.add(i)
	case i.op == opBrIf && f.target(i.a).values == 0:
		f.code.branchIf(f.label(i.a))
	default:
		i.a = f.label(i.a)
		f.code.add(i)
	}
}

func (f *function) label(n uint32) uint32 {
	target := f.target(n)
	f.carried += target.values
	return f.depth - 1 - target.depth
}

// target is the block that a label names.
func (f *function) target(n uint32) block {
	if int64(n) >= int64(len(f.blocks)) {
		f.r.failf("unknown branch label %d", n)
		return block{}
	}
	return f.blocks[len(f.blocks)-1-int(n)]
}
