// Package gate stands between a tenant's WebAssembly module and the engine that
// compiles it. It reads the whole binary, refuses what a loader must not have or
// what would cost the compiler too much, and writes the module anew with meters
// in it, so that whatever runs can be counted, interrupted and ended.
//
// The engine by itself bounds none of this: it cannot stop code without loops,
// lets tables and the stack grow by gigabytes, and believes the numbers in a
// module's header. A module from this package calls its host at least every few
// hundred microseconds of work, and each such pause may end it.
//
// A module that passes behaves as before, except as initializer.go describes. Its
// types are not checked here: what is written is as well typed as the original was,
// and the engine's validation decides. Nothing is copied that was not understood.
package gate

import (
	"encoding/binary"
	"slices"
)

// What the rewritten module asks of its host, and shows it.
const (
	// HostModule exports Pause, of type (fuel, stack i32) -> i32: fuel is below
	// zero when the last ration is used up, and stack when the guest's calls
	// are nested too deep. It answers with the next ration.
	HostModule = "cocache:gate"
	Pause      = "pause"
	// FuelGlobal is what is left of the last ration, none in a fresh instance,
	// and StackGlobal what is left of Stack. Both are i32.
	FuelGlobal  = "cocache:fuel"
	StackGlobal = "cocache:stack"
)

// Stack is how many bytes the guest's calls may take on the engine's stack.
const Stack = 8 << 20

// Module is a module that passed.
type Module struct {
	// Binary is what to compile.
	Binary []byte
	// Imports are the functions that the guest wants, Exports those that it
	// has; the gate's own are not among them.
	Imports, Exports []Function
	// Memory is the pages that the guest's memory begins with, when it has
	// one and exports it as "memory".
	Memory    uint32
	HasMemory bool
	// Globals are the names under which the guest's own mutable globals are
	// exported, so that they can be set back.
	Globals []string
	// Lasting says that the guest can change what cannot be set back from
	// outside, such as a table.
	Lasting bool
	// Overhead estimates the bytes that an instance needs besides its linear
	// memory and its stack.
	Overhead int64
	// HasStart reports whether the module has a start section.
	HasStart bool
	// StackTop is where a stack in the linear memory begins, or 0 if none was recognized. Globals[0]
	// is its pointer. StackBottom is the end of the data below that stack, or 0 if there are none.
	StackTop, StackBottom uint32
}

// Options of Rewrite.
type Options struct {
	// Lines takes over what the module says of its source, so that traps name
	// lines of it. What reads that was not made for forged modules, which could
	// take any time and memory: it is for a module's author, not for a service.
	Lines bool
}

// Rewrite takes a module apart and writes it anew with meters. Its errors are
// *Error and say what is wrong with the module.
func Rewrite(module []byte, o Options) (*Module, error) {
	m, err := parse(module)
	if err != nil {
		return nil, err
	}
	m.unwrapExports()
	if o.Lines {
		m.lines = m.readLines()
	}
	stackTop, stackBottom := m.linearStack()
	binary, err := m.rewrite()
	if err != nil {
		return nil, err
	}
	out := &Module{Binary: binary, Imports: m.imports, Exports: m.exported(), Lasting: m.lasting, Overhead: m.overhead(), HasStart: m.start != nil}
	out.StackTop, out.StackBottom = stackTop, stackBottom
	for _, g := range m.mutable() {
		out.Globals = append(out.Globals, g.name)
	}
	for _, e := range m.exports {
		if e.kind == kindMemory && e.name == "memory" {
			out.Memory, out.HasMemory = m.memory.least, true
		}
	}
	return out, nil
}

// rewrite writes the sections in their order. Those that may add types come
// first to be made.
func (m *module) rewrite() ([]byte, error) {
	elements, err := m.rewriteElements()
	if err != nil {
		return nil, err
	}
	own := m.helpers()
	code, err := m.rewriteCode(own)
	if err != nil {
		return nil, err
	}
	data, err := m.rewriteData()
	if err != nil {
		return nil, err
	}
	imports, functions := m.importSection(), m.functionSection(own)
	out := slices.Clone(header)
	type section struct {
		id   byte
		body []byte
	}
	sections := []section{
		{sectionType, m.typeSection()}, {sectionImport, imports}, {sectionFunction, functions}, {sectionTable, m.tableSection()},
		{sectionMemory, m.memorySection()}, {sectionGlobal, m.globalSection()}, {sectionExport, m.exportSection()},
		{sectionStart, m.startSection()}, {sectionElement, elements}, {sectionDataCount, m.dataCountSection()},
		{sectionCode, code}, {sectionData, data},
	}
	for _, c := range append(m.lines.sections(), m.functionNames()...) {
		sections = append(sections, section{sectionCustom, append(appendName(nil, c.name), c.data...)})
	}
	for _, s := range sections {
		if s.body != nil {
			out = binary.AppendUvarint(append(out, s.id), uint64(len(s.body)))
			out = append(out, s.body...)
		}
	}
	return out, nil
}
