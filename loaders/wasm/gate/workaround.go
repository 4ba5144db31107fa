package gate

// This file and split.go keep modules away from code that wazero 1.12.0 compiles wrongly. All platforms get
// the same code, so that all test it. docs/internals/workarounds.md lists each fault with its cause, and the
// test that fails once wazero is repaired.

import "slices"

// scratch is the local variables that the workarounds add to a function, behind its counter.
type scratch struct {
	types  []byte            // in the order of their declaration
	byType map[byte][]uint32 // their indices
}

// scratchLocal returns the index of the nth scratch local of a type, and declares it if necessary.
func (f *function) scratchLocal(valueType byte, n int) uint32 {
	s := &f.scratch
	if s.byType == nil {
		s.byType = map[byte][]uint32{}
	}
	for len(s.byType[valueType]) <= n {
		s.types = append(s.types, valueType)
		s.byType[valueType] = append(s.byType[valueType], f.counter()+uint32(len(s.types)))
	}
	return s.byType[valueType][n]
}

// integerOps are the instructions of one integer type.
type integerOps struct {
	valueType              byte
	constant, eq, sub, mul opcode
}

var (
	i32Ops = integerOps{typeI32, opI32Const, opI32Eq, opI32Sub, opI32Mul}
	i64Ops = integerOps{typeI64, opI64Const, opI64Eq, opI64Sub, opI64Mul}
)

// compute writes an instruction that neither branches nor calls, in a form that the compiler gets right.
func (f *function) compute(i *instruction) {
	switch i.op {
	case opI32RemS:
		f.remainder(i32Ops, opI32DivS)
	case opI32RemU:
		f.remainder(i32Ops, opI32DivU)
	case opI64RemS:
		f.remainder(i64Ops, opI64DivS)
	case opI64RemU:
		f.remainder(i64Ops, opI64DivU)
	case opI32Const:
		f.constant32(i)
	case opI32Clz, opI32Ctz:
		f.branchingInstruction(i, typeI32)
	case opI64Clz, opI64Ctz, opF32ConvertI64U, opF64ConvertI64U:
		f.branchingInstruction(i, typeI64)
	case opI32Popcnt: // on arm64, it counts all 64 bits of a register, and the copy clears the upper half
		f.copyValue(typeI32)
		f.code.add(i)
	case opI64x2Bitmask:
		// The arm64 compiler builds the result in steps, and loses it if it is evicted between them.
		// A value that the next instruction consumes is not evicted.
		f.code.add(i)
		f.copyValue(typeI32)
	case opI8x16Shuffle: // takes its operands in fixed registers on arm64, as a call does
		f.copyArguments([]byte{typeV128, typeV128})
		f.code.add(i)
	default:
		f.code.add(i)
	}
}

// remainder writes a % b as a - a/b*b. The arm64 compiler puts a remainder's quotient and result into one
// variable, and loses the result if it runs out of registers.
func (f *function) remainder(ops integerOps, division opcode) {
	c, a, b := &f.code, f.scratchLocal(ops.valueType, 0), f.scratchLocal(ops.valueType, 1)
	c.with(opLocalSet, b)
	c.with(opLocalTee, a)
	c.with(opLocalGet, a)
	if division == opI32DivS || division == opI64DivS { // dividing by -1 can overflow, and 1 leaves the same remainder
		c.constant(ops.constant, 1)
		c.with(opLocalGet, b)
		c.with(opLocalGet, b)
		c.constant(ops.constant, -1)
		c.op(ops.eq, opSelect)
		c.with(opLocalSet, b)
	}
	c.with(opLocalGet, b)
	c.op(division)
	c.with(opLocalGet, b)
	c.op(ops.mul, ops.sub)
	f.total += 8 // for the values that may need room on the stack
}

// lastPage is the address of a page that no memory has, as an i32. It has the common negative constants.
const lastPage = -64 << 10

// constant32 writes an i32.const. The amd64 compiler can sign-extend a constant address after it has
// passed the bounds check. In a memory above 2 GiB, the guest would then reach the host's memory.
func (f *function) constant32(i *instruction) {
	f.code.add(i)
	if i.number < lastPage {
		f.code.constant(opI32Const, 0)
		f.code.op(opI32Or) // the compiler does not see that the result is constant
		f.total += 2
	}
}

// branchingInstruction writes an instruction whose amd64 code has a branch that the register allocator does
// not know of. It may move the operand to another register on one path only, so the instruction gets a copy.
func (f *function) branchingInstruction(i *instruction, operand byte) {
	f.copyValue(operand)
	f.code.add(i)
}

// argumentRegisters is how many floats and vectors a call passes in registers, on amd64 and on arm64.
const argumentRegisters = 8

// copyArguments replaces the floats and vectors among the operands of the next instruction by copies.
// An argument prefers its register throughout the basic block, and evicts other instructions' temporaries
// from it: see isFragile. A copy has no other use in which it could do that.
func (f *function) copyArguments(params []byte) {
	first := slices.IndexFunc(params, isFloatOrVector)
	if first < 0 {
		return
	}
	above, saved := params[first+1:], map[byte]int{}
	for _, t := range slices.Backward(above) {
		saved[t]++
		f.code.with(opLocalSet, f.scratchLocal(t, saved[t])) // copyValue uses number 0
	}
	f.copyValue(params[first])
	copies := 1
	for _, t := range above {
		f.code.with(opLocalGet, f.scratchLocal(t, saved[t]))
		saved[t]--
		if isFloatOrVector(t) && copies < argumentRegisters {
			f.copyValue(t)
			copies++
		}
	}
}

func isFloatOrVector(t byte) bool { return t == typeF32 || t == typeF64 || t == typeV128 }

// copyValue replaces the number or vector on top of the stack by one with the same bits, which the compiler
// takes for another value.
func (f *function) copyValue(valueType byte) {
	c := &f.code
	switch valueType {
	case typeI32:
		c.constant(opI32Const, 0)
		c.op(opI32Or)
	case typeI64:
		c.constant(opI64Const, 0)
		c.op(opI64Or)
	case typeF32:
		c.op(opI32ReinterpretF32, opF32ReinterpretI32)
	case typeF64:
		c.op(opI64ReinterpretF64, opF64ReinterpretI64)
	case typeV128:
		local := f.scratchLocal(typeV128, 0)
		c.with(opLocalTee, local)
		c.with(opLocalGet, local)
		c.op(opV128Or)
	}
	f.copies++
}
