package gate

import (
	"encoding/binary"
	"fmt"
	"strings"
)

// subsectionFunctions is the part of the name section that traces are made of.
const subsectionFunctions = 1

// maxShownName bounds the bytes of a function's name in a message.
const maxShownName = 150

// maxKeptName bounds the bytes of a function's name in the engine, which copies it into each frame of a trace.
const maxKeptName = 1 << 10

// functionName is an entry of the name section.
type functionName struct {
	index uint32
	name  string
}

// names returns the names of functions. Names that cannot be read are left out,
// not a fault: they change nothing.
func (m *module) names() []functionName {
	for _, c := range m.customs {
		if c.name == "name" {
			if names := m.readNames(&reader{data: c.data}); names != nil {
				return names
			}
		}
	}
	return nil
}

func (m *module) readNames(r *reader) (names []functionName) {
	functions := len(m.imports) + len(m.functions)
	for r.left() > 0 {
		id, part := r.byte(), r.part(int(r.u32()))
		if id != subsectionFunctions {
			continue
		}
		for range part.count(2, "names", functions) {
			index, name := part.u32(), part.name()
			n := functionName{index, strings.ToValidUTF8(name[:min(len(name), maxKeptName)], "\uFFFD")}
			if part.err != nil || int64(n.index) >= int64(functions) {
				return nil
			}
			names = append(names, n)
		}
		return names
	}
	return nil
}

// functionNames is the name section with functions under their new numbers.
func (m *module) functionNames() []custom {
	names := items(m.names(), func(out []byte, n functionName) []byte {
		index := m.renumbered(&reader{}, n.index) // readNames has checked it
		return appendName(binary.AppendUvarint(out, uint64(index)), n.name)
	})
	if names == nil {
		return nil
	}
	return []custom{{"name", appendName([]byte{subsectionFunctions}, string(names))}}
}

// describe names a function in a message. The module's author chose the name, so it is cut and quoted.
func (m *module) describe(index int) string {
	for _, n := range m.names() {
		if int(n.index) == index {
			return fmt.Sprintf("function %q", n.name[:min(len(n.name), maxShownName)])
		}
	}
	return fmt.Sprintf("function %d (a build that is not stripped shows its name)", index)
}
