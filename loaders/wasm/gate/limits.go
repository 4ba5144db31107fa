package gate

// What a module may have. The numbers are far above what compilers emit for
// programs of a few megabytes, and low enough for what the engine makes of each.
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
	maxInstructions = 200_000
	maxLocals       = 10_000
	maxNesting      = 1_000
	// maxBlockNesting applies to plain blocks, whose depth costs the compiler
	// nothing. A switch nests one per case, and GHC emits more than 3,000.
	maxBlockNesting = 4_000
	// maxCarried is for the values that calls, branches and blocks take and
	// leave: the compiler keeps some hundred bytes for each.
	maxCarried = 500_000

	// maxWork is the microseconds that the compiler may take for what it does
	// not do in the time of one pass.
	maxWork = 5_000_000
)

// work is about how long the engine's compiler takes for a function beyond one
// pass over it, in microseconds: the square of what one cannot see from the
// module's size. The factors are measured. All of SQLite comes to two seconds.
func (f *function) work() float64 {
	square := func(n int) float64 { return float64(n) * float64(n) }
	return 2*float64(f.carried) + 0.0015*float64(f.callCount)*float64(f.total) + 0.07*square(f.branches) + 0.0033*square(f.labels) +
		0.2*float64(f.branches*int(f.locals)) + 5e-6*square(f.branches*int(f.locals)) + 0.015*square(f.loops*int(f.locals))
}

// limit refuses a function that is too large, and a module that would take too
// long to compile.
func (f *function) limit() {
	if f.total > maxInstructions {
		f.r.failf("a function has more than %d instructions: split it", maxInstructions)
	}
	if f.carried > maxCarried {
		f.r.failf("the calls and blocks of a function pass more than %d values: split it, or pass them in memory", maxCarried)
	}
	if f.m.locals += int(f.locals); f.m.locals > maxAllLocals {
		f.r.failf("the functions have more than %d local variables in total", maxAllLocals)
	}
	if f.m.work += f.work(); f.m.work > maxWork {
		f.r.failf("the module takes too long to compile: split functions that have many branches, loops or local variables")
	}
}
