package gate

// Compilers that use LLVM keep arrays and other addressable variables on a stack in the linear memory.
// The first global points to it, and it grows downward without a check. Below the data, an overflow
// passes address 0 and traps. Above the data, it overwrites them.

// HasStackAboveData reports whether an overflow of the module's stack would overwrite its data.
// It is much cheaper than Rewrite, and reports false for a module that it cannot read.
func HasStackAboveData(module []byte) bool {
	m, err := parse(module)
	_, bottom := m.linearStack()
	return err == nil && bottom > 0
}

// linearStack returns Module.StackTop and Module.StackBottom. It must run before the module is rewritten.
func (m *module) linearStack() (top, bottom uint32) {
	if len(m.globals) == 0 || !m.globals[0].mutable || m.code == nil {
		return 0, 0
	}
	var initial instruction
	(&reader{data: m.globals[0].init}).next(&initial)
	if initial.op != opI32Const || initial.number <= 0 || !m.allocatesFrames() {
		return 0, 0
	}
	var dataEnd int64
	segments, _ := m.readData() // rewriteData reports the error
	for _, s := range segments {
		dataEnd = max(dataEnd, s.offset+int64(len(s.bytes)))
	}
	// Only the last segment counts, because a snapshot of a started module also has segments within its stack.
	if dataEnd > initial.number {
		dataEnd = 0
	}
	return uint32(initial.number), uint32(dataEnd)
}

// allocatesFrames looks for LLVM's prologue: a difference passes through local variables into the first global.
// AssemblyScript, which checks its stack, stores the difference directly.
func (m *module) allocatesFrames() bool {
	for _, body := range m.bodies() {
		f := function{r: &reader{data: body}}
		f.readLocals()
		var i instruction
		var last opcode // the last instruction that does not access a local variable
		for f.r.left() > 0 {
			previous := i.op
			f.r.next(&i)
			if i.op == opGlobalSet && i.a == 0 && last == opI32Sub && previous != opI32Sub {
				return true
			}
			if i.op != opLocalGet && i.op != opLocalSet && i.op != opLocalTee {
				last = i.op
			}
		}
	}
	return false
}
