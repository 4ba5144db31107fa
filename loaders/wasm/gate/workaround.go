package gate

// This file keeps modules away from code that wazero 1.12.0 compiles wrongly. Remove a workaround
// only if the tests pass without it, on arm64 too.

// scratchLocals declares the locals that remainder uses: two of type i32, and two of type i64.
var scratchLocals = []byte{2, typeI32, 2, typeI64}

// integerOps are the instructions of one integer type.
type integerOps struct {
	constant, eq, sub, mul opcode
	scratch                uint32 // the first of its two locals, counted from the function's counter
}

var (
	i32Ops = integerOps{opI32Const, opI32Eq, opI32Sub, opI32Mul, 1}
	i64Ops = integerOps{opI64Const, opI64Eq, opI64Sub, opI64Mul, 3}
)

// remainder writes a % b as a - a/b*b. The arm64 compiler puts a remainder's quotient and result into one
// variable, and loses the result if it runs out of registers. All platforms get this code, so that all test it.
func (f *function) remainder(ops integerOps, division opcode) {
	c, a := &f.code, f.counter()+ops.scratch
	b := a + 1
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
	f.hasScratch = true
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
