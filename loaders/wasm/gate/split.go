package gate

// This file has the workarounds that end a basic block early, with an empty block. That costs no machine
// instruction, and needs no knowledge of the operands' types. Each branch or end of the guest causes one
// split at most, so the number of basic blocks at most doubles.

// basicBlock describes the guest's instructions since the last branch, label or split.
type basicBlock struct {
	hasFragile bool // see isFragile
	hasAnd     bool
	// hasMaskedComparison means that a comparison may have had an and as one operand and zero as the other.
	hasMaskedComparison bool
	// afterNonzero means that the last instruction was an integer constant other than zero.
	afterNonzero bool
}

// splitBefore ends the basic block before an instruction if the compiler could otherwise get the block wrong.
func (f *function) splitBefore(i *instruction) {
	b := &f.basicBlock
	switch op := i.op; {
	case isFragile(op):
		b.hasFragile = true
	case op == opI32And, op == opI64And:
		b.hasAnd = true
	case opI32Eqz <= op && op <= opI64GeU:
		f.splitBeforeComparison(op)
	case op == opIf, op == opBrIf:
		f.endBasicBlock(b.hasMaskedComparison)
	case op == opLoop:
		f.endBasicBlock(false)
	case op == opEnd, op == opElse, op == opBr, op == opBrTable, op == opReturn, op == opUnreachable:
		f.endBasicBlock(b.hasFragile)
	}
	b.afterNonzero = (i.op == opI32Const || i.op == opI64Const) && i.number != 0
}

// isFragile reports whether an instruction's machine code may change a temporary in several steps. The register
// allocator saves a value only once, so the result is wrong if it evicts that temporary. It has three reasons to:
//
//   - An operand is also an argument, and is reloaded into that register. See copyArguments.
//   - An operand is reloaded into the register in which the next basic block expects it.
//   - The other registers hold dead values from a loop. They are evicted first only if the next block follows that loop too.
//
// The last two cannot happen if the next basic block has no other predecessor, as after a split or a condition.
func isFragile(op opcode) bool {
	switch op {
	case opSelect, opSelectTyped, opF32Copysign, opF64Copysign,
		opF32ConvertI64U, opF64ConvertI64U, opI32Clz, opI32Ctz, opI64Clz, opI64Ctz:
		return true
	}
	return op>>8 == prefixVector
}

// splitBeforeComparison keeps an and, an ordered comparison with zero and a branch out of one basic block.
// The compiler would fuse them into a test that is right only for equality.
func (f *function) splitBeforeComparison(op opcode) {
	b := &f.basicBlock
	isOrdered := opI32LtS <= op && op <= opI32GeU || opI64LtS <= op
	isMasked := isOrdered && b.hasAnd && !b.afterNonzero
	if next := opcode(f.r.peek()); next == opIf || next == opBrIf {
		f.endBasicBlock(isMasked) // here, so that the comparison and the branch are still fused
	} else if isMasked {
		b.hasMaskedComparison = true
	}
}

// endBasicBlock starts the description of the next basic block, after a split if one is needed.
func (f *function) endBasicBlock(split bool) {
	if split {
		f.code.begin(opBlock)
		f.code.op(opEnd)
	}
	f.basicBlock = basicBlock{}
}
