package gate

// What a module may have. The numbers are at least twice those of the largest
// generated code that was measured, see docs/internals/rationale.md, and low
// enough for what the engine makes of each.
const (
	maxTypes     = 100_000
	maxImports   = 1_000
	maxFunctions = 100_000
	maxGlobals   = 100_000
	maxExports   = 10_000
	maxSegments  = 100_000
	maxTables    = 16
	// maxTableEntries is what all tables together may grow to.
	maxTableEntries = 1 << 20
	maxParams       = 1_000
	// maxAllLocals is for the local variables and parameters of all functions.
	maxAllLocals = 10_000_000

	// Of one function.
	maxInstructions = 500_000
	// maxCostly is for the instructions that take kilobytes of the compiler's memory, see isCostly.
	maxCostly = 100_000
	maxLocals = 10_000
	// maxNesting is for loops and conditions.
	maxNesting = 1_000
	// maxBlockNesting includes plain blocks. A switch nests one per case, and Go
	// one for each place where a function can jump to or resume.
	maxBlockNesting = 20_000
	// maxCarried is for the values that calls, branches and blocks take and
	// leave: the compiler keeps some hundred bytes for each.
	maxCarried = 500_000

	// maxWork is the microseconds that the compiler may take for what it does
	// not do in the time of one pass.
	maxWork = 10_000_000
)

// splitAdvice is the remedy for a function that exceeds a limit.
const splitAdvice = "split the function, or build with less inlining"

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

// flow describes a function's control flow, as far as it has been read.
//
// For each block, jump and use of a variable, the compiler walks through the
// blocks that every way there has passed: its dominators. A thousand conditions
// in a row are therefore costly, and a thousand cases of a switch are not.
type flow struct {
	dominators int // of the current instruction, at most
	walked     int // dominators, summed over the instructions that make the compiler walk
	// pairs counts the pairs of jumps with the same target, which the compiler compares.
	pairs      int
	blockCount int
	costly     int // see isCostly
}

// entries describes the jumps to a block's label.
type entries struct {
	count      int
	dominators int // of the jump that has the fewest
}

// follow counts an instruction before it is written.
func (f *function) follow(i *instruction) {
	if isCostly(i) {
		f.costly++
	}
	if isCostly(i) || i.op == opEnd || i.op == opReturn || i.op == opLocalGet || i.op == opGlobalGet {
		f.walked += f.dominators
	}
	top := &f.blocks[len(f.blocks)-1]
	switch i.op {
	case opBlock:
		f.blockCount++
	case opIf:
		f.dominators++
	case opLoop: // with those that function.loop adds
		f.dominators += 6
	case opBr:
		f.jump(i.a)
	case opBrIf:
		f.jump(i.a)
		f.dominators += 2 // see branchIf
	case opBrTable:
		f.dominators++
		for _, label := range i.table {
			f.jump(label)
			f.walked += f.dominators
		}
	case opReturn:
		f.jump(uint32(len(f.blocks) - 1))
	case opElse:
		f.dominators = top.dominators
	case opEnd:
		switch {
		case top.op == opIf || top.op == opElse:
			f.dominators = top.dominators
		case top.op == opBlock && top.entries.count > 0:
			f.dominators = min(f.dominators, top.entries.dominators) + 1
		default:
			f.dominators++
		}
	}
}

func (f *function) jump(label uint32) {
	if int64(label) >= int64(len(f.blocks)) { // function.target refuses it
		return
	}
	e := &f.blocks[len(f.blocks)-1-int(label)].entries
	if e.count == 0 || f.dominators < e.dominators {
		e.dominators = f.dominators
	}
	f.pairs += e.count
	e.count++
}

// work is about how long the engine's compiler takes for a function beyond one
// pass over it, in microseconds: the square of what one cannot see from the
// module's size. The factors are measured.
func (f *function) work() float64 {
	locals := float64(f.locals)
	merged := float64(max(f.branches, f.blockCount)) * locals // variables, where ways meet
	looped := float64(f.loops) * locals
	return 2*float64(f.carried) + 0.0015*float64(f.callCount)*float64(f.total) +
		0.06*float64(f.walked) + 0.0066*float64(f.pairs) +
		0.2*(merged+float64(f.labels)*locals) + 5e-6*merged*merged + 0.015*looped*looped
}

// limit refuses a function that is too large.
func (f *function) limit() {
	switch {
	case f.total > maxInstructions:
		f.r.failf("it has %d instructions, and the limit is %d: %s", f.total, maxInstructions, splitAdvice)
	case f.costly > maxCostly:
		f.r.failf("it has %d blocks, branches, calls and instructions that can trap, and the limit is %d: %s",
			f.costly, maxCostly, splitAdvice)
	case f.carried > maxCarried:
		f.r.failf("its calls and blocks pass more than %d values: split it, or pass them in memory", maxCarried)
	}
}

// costliest is the function that takes the longest to compile so far.
type costliest struct {
	index int
	work  float64
}

// charge adds a function to the module's totals. It refuses a module that would take too long to compile.
func (m *module) charge(r *reader, index int, f *function) {
	// A microsecond for each instruction is free, so that ordinary functions do not add up to a refusal.
	work := max(0, f.work()-float64(f.total))
	if work > m.costliest.work {
		m.costliest = costliest{index, work}
	}
	m.work += work
	m.locals += int(f.locals)
	switch {
	case m.locals > maxAllLocals:
		r.failf("the functions have more than %d local variables in total: build with optimization", maxAllLocals)
	case m.work > maxWork:
		r.failf("the module takes too long to compile, and %s has the most complex branches, loops and variables: %s",
			m.describe(m.costliest.index), splitAdvice)
	}
}
