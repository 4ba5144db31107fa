package gate

// If a module has constructors and nothing that calls them, LLVM's linker treats each export as a
// whole program: it exports a wrapper that runs the constructors, the function and the destructors.
// A loader's exports are called many times, so the gate exports the functions themselves, and the
// constructors as the initializer.

import (
	"slices"

	"github.com/cocache/cocache/sdk/abi"
)

// unwrapExports changes nothing unless all exported functions are such wrappers. That includes the
// ABI's marker, which is never called, and so has no other reason to call anything.
func (m *module) unwrapExports() {
	exports := func(name string) bool {
		return slices.ContainsFunc(m.exports, func(e export) bool { return e.name == name })
	}
	if m.code == nil || !exports(abi.Marker) || !exports(abi.Load) || exports(abi.Initialize) {
		return
	}
	bodies := m.bodies()
	unwrapped := slices.Clone(m.exports)
	var constructors []uint32
	for i, e := range m.exports {
		if e.kind != kindFunction {
			continue
		}
		own := int(e.index) - len(m.imports)
		if own < 0 || own >= len(bodies) {
			return
		}
		first, wrapped, ok := m.readWrapper(bodies[own], m.typeOf(e.index))
		if !ok {
			return
		}
		unwrapped[i].index = wrapped
		constructors = append(constructors, first)
	}
	if constructors = slices.Compact(constructors); len(constructors) == 1 {
		m.exports = slices.Concat(unwrapped, []export{{abi.Initialize, kindFunction, constructors[0]}})
	}
}

// bodies splits the code section. Its errors are reported when the code is rewritten.
func (m *module) bodies() (bodies [][]byte) {
	r := *m.code
	for range r.count(1, "functions", len(m.functions)) {
		bodies = append(bodies, r.bytes(int(r.u32())))
	}
	return bodies
}

// readWrapper matches a body without local variables that calls the constructors, then another
// function with its own arguments, and optionally the destructors.
func (m *module) readWrapper(body []byte, signature Signature) (constructors, wrapped uint32, ok bool) {
	r := &reader{data: body}
	expect := func(matches bool) {
		if !matches {
			r.failf("not a wrapper")
		}
	}
	call := func(want Signature) uint32 {
		expect(opcode(r.byte()) == opCall)
		n := r.u32()
		own := int64(n) - int64(len(m.imports))
		expect(own >= 0 && own < int64(len(m.functions)) && m.typeOf(n).Equal(want))
		return n
	}
	expect(r.u32() == 0)
	constructors = call(Signature{})
	for i := range signature.Params {
		expect(opcode(r.byte()) == opLocalGet && r.u32() == uint32(i))
	}
	wrapped = call(signature)
	if r.left() > 1 {
		call(Signature{})
	}
	expect(opcode(r.byte()) == opEnd && r.left() == 0)
	return constructors, wrapped, r.err == nil
}
