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
	// freeWork is the microseconds per instruction that do not count, so that
	// ordinary functions do not add up to a refusal. One pass takes longer.
	freeWork = 2
)

// splitAdvice is the remedy for a function that exceeds a limit.
const splitAdvice = "split the function, or build with less inlining"

// work is about how long the engine's compiler takes for a function beyond one
// pass over it, in microseconds: the square of what one cannot see from the
// module's size. The factors are measured.
func (f *function) work() float64 {
	locals := float64(f.locals)
	joins := float64(max(f.branches, f.blockCount))
	merged := joins * locals // variables, where ways meet
	looped := float64(f.loops) * locals
	// Release 0.5.0 used the second estimate, so the modules that it accepts must not pay more.
	walking := min(0.06*float64(f.walked), 0.07*joins*joins)
	return 2*float64(f.carried) + 0.0015*float64(f.callCount)*float64(f.total) + walking + 0.0066*float64(f.pairs) +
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
	work := max(0, f.work()-freeWork*float64(f.total))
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
