package gate

import "encoding/binary"

// Fuel is about one for each instruction.
const (
	// allowance is what a function with loops counts by itself before it
	// settles its account.
	allowance = 2048
	// callCost is what a call counts, of any function: those up to smallBody
	// count nothing themselves.
	callCost  = 10
	smallBody = callCost
	// growCost is what growing counts, which the engine does not do in place.
	// Calls of the host are counted there.
	growCost = 1000
	// foldable is how much of code that may be skipped is charged before it is
	// known whether it runs. It keeps charges out of small branches.
	foldable = 32
	// maxCharge is what there is room for in a charge that is still being added
	// to.
	maxCharge = 1 << 19
)

// meter counts what one function does. Instructions that are executed together
// are a run; each run is paid by one charge, its own or one that stands before
// it on every way to it.
type meter struct {
	run     int // instructions since the last charge
	charges []charge
	current int  // the charge that every way here has passed
	direct  bool // nothing has branched since that charge
	counts  bool
	// callCount is how many calls there are, of the gate's functions, too.
	callCount int
	// total is how many instructions there are, and of them vectors those on
	// vectors and branches those that branch; labels is the labels of br_table,
	// loops how deep loops are nested, carried the values that calls, blocks and
	// branches take along, results what calls leave beyond one result each.
	total, vectors, branches, labels, loops, carried, results int
	// copies is how many values copyValue has added. They count toward the frame, but toward no limit
	// of the module: one that was deployed must still pass.
	copies int
}

// charge is an amount in the code that is still being added to.
type charge struct {
	at     int // in the code; of no meaning for the first, which is paid on entry
	amount int
	folded int // part of amount, for what may be skipped
}

func (f *function) counter() uint32 { return f.locals }

func (f *function) count(i *instruction) {
	f.run++
	f.total++
	switch i.op {
	case opCall, opCallIndirect:
		f.callCount++
		f.run += callCost
		f.passed(i)
	case opMemoryGrow, opTableGrow:
		f.callCount++ // of the gate's own functions, as below
		f.run += growCost
		f.m.growsTables = f.m.growsTables || i.op == opTableGrow
	case opMemoryFill, opMemoryCopy, opMemoryInit, opTableInit, opTableCopy, opTableFill:
		f.callCount++
		f.run += callCost
	case opIf, opElse, opLoop, opBr, opBrIf:
		f.branches++
	case opBrTable:
		f.branches++
		f.labels += len(i.table)
	}
	if i.op>>8 == prefixVector {
		f.vectors++
	}
	if f.run > maxCharge/2 {
		f.pay()
	}
}

// passed counts the values of a call.
func (f *function) passed(i *instruction) {
	t := f.m.calledType(i)
	f.carried += len(t.Params) + len(t.Results)
	f.results += max(0, len(t.Results)-1)
}

// calledType is the type of a call. It is empty for an unknown function, which renumbered refuses.
func (m *module) calledType(i *instruction) Signature {
	switch {
	case i.op == opCallIndirect:
		return m.types[i.a]
	case int(i.a) < len(m.imports)+len(m.functions):
		return m.typeOf(i.a)
	}
	return Signature{}
}

// pay ends a run and sees that it is paid.
func (f *function) pay() {
	n := f.run
	f.run = 0
	paid := &f.charges[f.current]
	if !f.direct {
		if n > allowance { // at once, so that there is a pause
			f.code.constant(opI32Const, int64(n))
			f.code.with(opCall, f.m.own(helpSettle))
			f.callCount++
			return
		}
		if paid.folded+n > foldable {
			f.charge(n)
			f.direct = false // the run that it pays lies behind
			return
		}
		paid.folded += n
	}
	paid.amount += n
	f.direct = false
}

// charge pays n here, and what will be folded into it.
func (f *function) charge(n int) {
	f.counts, f.direct = true, true
	f.code.with(opLocalGet, f.counter())
	f.code.op(opI32Const)
	f.current = len(f.charges)
	f.charges = append(f.charges, charge{at: len(f.code), amount: n})
	f.code = append(f.code, 0, 0, 0)
	f.code.op(opI32Add)
	f.code.with(opLocalSet, f.counter())
}

// writeCharges fills in what the charges have come to, as numbers of three
// bytes whatever they are.
func (f *function) writeCharges() {
	for _, c := range f.charges[1:] {
		n := c.amount
		copy(f.code[c.at:], []byte{byte(n) | 0x80, byte(n>>7) | 0x80, byte(n >> 14)})
	}
}

// frame is the room on the engine's stack that the function may take at most,
// in bytes. The engine tells nobody; it gives each value that lives across a
// call a place, and an instruction makes one value at most, but for calls.
func (f *function) frame() int64 {
	values := int64(f.locals) + int64(len(f.signature.Results)) + int64(f.results)
	return 64 + 8*values + 4*int64(f.total) + 8*int64(f.vectors) + 16*int64(f.copies)
}

// metered is the whole function: its locals and the counter, what is paid on
// entry, the body, and what is settled on the way out.
func (f *function) metered() []byte {
	f.writeCharges()
	entry := f.charges[0].amount
	own := []byte{1, typeI32} // the counter
	for _, t := range f.scratch.types {
		own = append(own, 1, t)
	}
	out := code(binary.AppendUvarint(nil, uint64(f.groups+len(own)/2))) // each group is a count and a type
	out = append(append(out, f.declared...), own...)
	if f.callCount > 0 || f.counts || entry > smallBody {
		f.enter(&out, entry)
	}
	out.op(opBlock)
	f.m.resultType(&out, f.signature.Results)
	f.begin = len(out)
	out = append(out, f.code...)
	f.leave(&out)
	out.op(opEnd)
	return out
}

// enter pays for the function and takes its room on the stack. One look at both
// accounts says whether either is overdrawn.
func (f *function) enter(out *code, fuel int) {
	take := func(global uint32, n int64) {
		out.with(opGlobalGet, global)
		out.constant(opI32Const, n)
		out.op(opI32Sub)
		out.with(opGlobalSet, global)
		out.with(opGlobalGet, global)
	}
	take(f.m.fuel(), int64(fuel))
	if f.callCount > 0 {
		take(f.m.stack(), f.frame())
		out.op(opI32Or)
	}
	f.m.pauseIfNegative(out)
}

// leave gives the room on the stack back and pays what the function has counted.
// Functions that return to one another, each after a little work, would pay and
// pay without a pause if nobody looked here.
func (f *function) leave(out *code) {
	if f.callCount > 0 {
		out.with(opGlobalGet, f.m.stack())
		out.constant(opI32Const, f.frame())
		out.op(opI32Add)
		out.with(opGlobalSet, f.m.stack())
	}
	if !f.counts {
		return
	}
	out.with(opGlobalGet, f.m.fuel())
	out.with(opLocalGet, f.counter())
	out.op(opI32Sub)
	out.with(opGlobalSet, f.m.fuel())
	if f.callCount > 0 {
		out.with(opGlobalGet, f.m.fuel())
		f.m.pauseIfNegative(out)
	}
}
