package gate

// flow describes a function's control flow, as far as it has been read.
//
// For each block, jump and use of a variable, the compiler walks through the
// blocks that every way there has passed: its dominators. A thousand conditions
// in a row are therefore costly, and a thousand cases of a switch are not.
type flow struct {
	position
	walked     int64 // dominators, summed over the instructions that make the compiler walk
	pairs      int64 // of jumps with the same target, which the compiler compares
	blockCount int
	costly     int // see isCostly
}

// position is a place in the control flow.
type position struct {
	dominators  int // about how many
	unreachable bool
}

// entries describes the jumps to a block's label.
type entries struct {
	count      int
	dominators int // of the jump that has the fewest
}

// isCostly reports whether an instruction starts a block of machine code, calls, or has a check that can trap.
func isCostly(i *instruction) bool {
	switch i.op {
	case opBlock, opLoop, opIf, opElse, opBr, opBrIf, opBrTable, opCall, opCallIndirect, opMemoryGrow,
		opMemoryFill, opMemoryCopy, opMemoryInit, opTableGet, opTableSet, opTableInit, opTableCopy, opTableGrow, opTableFill,
		opI32DivS, opI32DivU, opI32RemS, opI32RemU, opI64DivS, opI64DivU, opI64RemS, opI64RemU:
		return true
	case 0xa8, 0xa9, 0xaa, 0xab, 0xae, 0xaf, 0xb0, 0xb1: // from float to integer
		return true
	}
	return i.shape == memoryAccess || i.shape == memoryLane
}

// follow counts an instruction before it is written.
func (f *function) follow(i *instruction) {
	costly := isCostly(i)
	if costly {
		f.costly++
	}
	if costly || i.op == opEnd || i.op == opReturn || i.op == opLocalGet || i.op == opGlobalGet {
		f.walked += int64(f.dominators)
	}
	switch i.op {
	case opBlock:
		f.blockCount++
	case opIf:
		f.dominators++
	case opLoop: // with those that function.loop adds
		f.dominators += 6
	case opBrIf:
		f.jump(i.a)
		f.dominators += 2 // see branchIf
	case opBr:
		f.jump(i.a)
		f.unreachable = true
	case opBrTable:
		for _, label := range i.table {
			f.jump(label)
			f.walked += int64(f.dominators)
		}
		f.unreachable = true
	case opReturn:
		f.jump(uint32(len(f.blocks) - 1))
		f.unreachable = true
	case opUnreachable:
		f.unreachable = true
	case opElse:
		f.jump(0)
		f.position = f.blocks[len(f.blocks)-1].start
	case opEnd:
		f.join(&f.blocks[len(f.blocks)-1])
	}
}

// join continues behind the innermost block, where the ways through it meet.
func (f *function) join(b *block) {
	if b.op == opLoop { // its label is at its start
		f.dominators++
		return
	}
	f.jump(0)
	if b.op == opIf { // without else, there is a way around it
		f.position = b.start
		return
	}
	f.position = position{dominators: b.entries.dominators + 1, unreachable: b.entries.count == 0}
}

func (f *function) jump(label uint32) {
	if f.unreachable || int64(label) >= int64(len(f.blocks)) { // function.target refuses an unknown label
		return
	}
	e := &f.blocks[len(f.blocks)-1-int(label)].entries
	if e.count == 0 || f.dominators < e.dominators {
		e.dominators = f.dominators
	}
	f.pairs += int64(e.count)
	e.count++
}
