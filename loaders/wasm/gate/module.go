package gate

import (
	"bytes"
	"slices"
	"strings"
	"unicode/utf8"
)

const (
	sectionCustom = iota
	sectionType
	sectionImport
	sectionFunction
	sectionTable
	sectionMemory
	sectionGlobal
	sectionExport
	sectionStart
	sectionElement
	sectionCode
	sectionData
	sectionDataCount
	sectionTag // of exception handling
)

var header = []byte{0, 'a', 's', 'm', 1, 0, 0, 0}

// componentLayer follows the version in the header of a component. A module has 0 there.
const componentLayer = 1

// order of the sections in a module, by id: that of the data count comes before
// the code.
var order = [...]int{
	sectionType: 1, sectionImport: 2, sectionFunction: 3, sectionTable: 4, sectionMemory: 5, sectionGlobal: 6, sectionExport: 7,
	sectionStart: 8, sectionElement: 9, sectionDataCount: 10, sectionCode: 11, sectionData: 12,
}

// kind is that of an import or export.
type kind byte

const (
	kindFunction kind = iota
	kindTable
	kindMemory
	kindGlobal
	kindTag // of exception handling

	// Compact imports list several items of one module, with a type for each or with one for all.
	kindGroup      kind = 0x7f
	kindTypedGroup kind = 0x7e
)

// Signature is a function's type, in the bytes of the binary format.
type Signature struct{ Params, Results []byte }

// Equal says whether both are the same type.
func (s Signature) Equal(o Signature) bool {
	return bytes.Equal(s.Params, o.Params) && bytes.Equal(s.Results, o.Results)
}

// Function is a function that a module imports or exports.
type Function struct {
	Module string // of an import
	Name   string
	Signature
}

type limits struct {
	least, most uint32
	bounded     bool // most was given
}

type table struct {
	element byte
	limits
}

type global struct {
	valueType byte
	mutable   bool
	init      []byte // a constant expression, written anew
}

type export struct {
	name  string
	kind  kind
	index uint32
}

type custom struct {
	name string
	data []byte
}

// module is what was read of one. Functions are counted with the imported ones
// first.
type module struct {
	types      []Signature // those behind guestTypes are the gate's
	guestTypes int
	imports    []Function
	functions  []uint32 // the types of the module's own
	tables     []table
	memory     *limits
	globals    []global
	exports    []export
	start      *uint32 // under its new number
	elements   *reader // read when everything else is known, as is code
	segments   int     // of elements
	code       *reader
	data       *reader
	dataCount  *uint32
	customs    []custom
	lasting    bool // see Module
	lines      lines
	work       float64 // of the compiler, see limits
	costliest  costliest
	locals     int // of all functions
	entries    int // of all element segments

	writtenSegments int // of data, after joining
	growsTables     bool
}

// parse reads everything but the elements, the code and the data.
func parse(binary []byte) (*module, error) {
	r := &reader{data: binary}
	m := &module{}
	if len(binary) >= len(header) && bytes.HasPrefix(binary, header[:4]) && binary[6] == componentLayer {
		if bytes.Contains(binary, []byte("ComponentizeJS")) { // in the producers section
			r.unsupported(scriptComponents)
		}
		if bytes.Contains(binary, []byte("wasi:http/")) { // among the imports and exports
			r.unsupported(httpComponents)
		}
		r.unsupported(components)
	}
	if !bytes.Equal(r.bytes(min(len(header), r.left())), header) {
		r.at = 0
		r.failf("this is not a WebAssembly module of version 1")
	}
	last := 0
	for r.err == nil && r.left() > 0 {
		id := r.byte()
		part := r.part(int(r.u32()))
		if id == sectionTag {
			r.unsupported(exceptions)
		}
		if id != sectionCustom {
			if int(id) >= len(order) || order[id] <= last {
				r.failf("section %d is unknown or out of order", id)
				break
			}
			last = order[id]
		}
		if r.err == nil {
			m.section(id, part)
			r.err = part.err
		}
	}
	return m, r.err
}

func (m *module) section(id byte, r *reader) {
	switch id {
	case sectionCustom:
		m.custom(r)
		return
	case sectionType:
		m.readTypes(r)
	case sectionImport:
		m.readImports(r)
	case sectionFunction:
		m.readFunctions(r)
	case sectionTable:
		m.readTables(r)
	case sectionMemory:
		m.readMemory(r)
	case sectionGlobal:
		m.readGlobals(r)
	case sectionExport:
		m.readExports(r)
	case sectionStart:
		n := m.renumbered(r, r.u32())
		m.start = &n
	case sectionDataCount:
		n := r.u32()
		m.dataCount = &n
	case sectionElement:
		m.elements = r
		return
	case sectionCode:
		m.code = r
		return
	case sectionData:
		m.data = r
		return
	}
	r.err = r.end()
}

// custom keeps a section that says something to people.
func (m *module) custom(r *reader) {
	name := r.name()
	if !utf8.ValidString(name) {
		r.failf("the name of a custom section is not valid UTF-8")
	}
	m.customs = append(m.customs, custom{name, r.bytes(r.left())})
}

func (m *module) readTypes(r *reader) {
	for range r.count(2, "types", maxTypes) {
		if form := r.byte(); form != 0x60 {
			r.refuse(featureOfType(form), "type 0x%x is not a function type", form)
			return
		}
		m.types = append(m.types, Signature{m.valueTypes(r, "parameters"), m.valueTypes(r, "results")})
	}
	m.guestTypes = len(m.types)
}

func (m *module) valueTypes(r *reader, what string) []byte {
	list := r.bytes(r.count(1, what+" of a function", maxParams))
	for _, t := range list {
		r.valueType(t)
	}
	return list
}

const (
	typeI32       = 0x7f
	typeI64       = 0x7e
	typeF32       = 0x7d
	typeF64       = 0x7c
	typeV128      = 0x7b
	typeFuncref   = 0x70
	typeExternref = 0x6f
	typeEmpty     = 0x40 // of a block
)

func (r *reader) valueType(t byte) byte {
	if t < typeV128 || t > typeI32 {
		r.referenceType(t)
	}
	return t
}

func (r *reader) referenceType(t byte) byte {
	if t != typeFuncref && t != typeExternref {
		r.refuse(featureOfType(t), "unsupported value type 0x%x", t)
	}
	return t
}

// heapType checks the operand of ref.null.
func (r *reader) heapType(t byte) {
	if isTypeIndex := t < typeEmpty || t >= 0x80; isTypeIndex {
		r.unsupported(typedReferences)
	}
	r.referenceType(t)
}

func (m *module) readImports(r *reader) {
	for range r.count(4, "imports", maxImports) {
		f := Function{Module: r.name(), Name: r.name()}
		if k := kind(r.byte()); k != kindFunction {
			if strings.Contains(f.Module, "javy") {
				r.failf("the module is linked dynamically to Javy's engine; build it without -C dynamic (or -d), or %s", scriptAdvice)
			}
			r.checkImportFeatures(k)
			r.failf("the module imports %.100q, which is not a function; a module must define its own memory, tables and globals", f.Module+"."+f.Name)
		}
		f.Signature = m.signature(r, r.u32())
		if r.err != nil {
			return
		}
		m.imports = append(m.imports, f)
	}
}

// checkImportFeatures names the feature behind an import that is not a function. For example, a
// build with threads imports its shared memory.
func (r *reader) checkImportFeatures(k kind) {
	switch k {
	case kindTable:
		r.referenceType(r.byte())
		r.limits()
	case kindMemory:
		r.limits()
	case kindGlobal:
		r.valueType(r.byte())
	case kindTag:
		r.unsupported(exceptions)
	case kindGroup, kindTypedGroup:
		r.failf("the module uses compact imports, which loaders do not support; " +
			"run wasm-opt without --all-features, or add --disable-compact-imports")
	}
}

func (m *module) signature(r *reader, index uint32) Signature {
	if int64(index) >= int64(len(m.types)) {
		r.failf("unknown type %d", index)
		return Signature{}
	}
	return m.types[index]
}

func (m *module) readFunctions(r *reader) {
	n := r.count(1, "functions", maxFunctions)
	// The compiler goes through all types for each function.
	if m.work = 0.06 * float64(n) * float64(len(m.types)); m.work > maxWork {
		r.failf("%d functions of %d types take too long to compile", n, len(m.types))
	}
	m.functions = make([]uint32, n)
	for i := range m.functions {
		m.functions[i] = r.u32()
		m.signature(r, m.functions[i])
	}
}

func (r *reader) limits() (l limits) {
	flags := r.byte()
	if flags > 1 {
		r.refuse(featureOfLimits(flags), "invalid limits 0x%x", flags)
	}
	l.least, l.bounded = r.u32(), flags == 1
	if l.bounded {
		l.most = r.u32()
	}
	if l.bounded && l.most < l.least {
		r.failf("maximum size %d is less than minimum size %d", l.most, l.least)
	}
	return l
}

func (m *module) readTables(r *reader) {
	room := int64(maxTableEntries)
	for range r.count(3, "tables", maxTables) {
		element := r.byte()
		if element == typeEmpty { // announces a table with an initial value
			r.unsupported(typedReferences)
		}
		t := table{r.referenceType(element), r.limits()}
		if room -= int64(t.least); room < 0 {
			r.failf("the module's tables have an initial size of more than %d entries", maxTableEntries)
		}
		m.tables = append(m.tables, t)
	}
}

func (m *module) readMemory(r *reader) {
	switch n := r.count(2, "memories", r.left()); {
	case n > 1:
		r.unsupported(multipleMemories)
	case n == 1:
		l := r.limits()
		m.memory = &l
	}
}

func (m *module) readGlobals(r *reader) {
	for range r.count(4, "globals", maxGlobals) {
		g := global{valueType: r.valueType(r.byte())}
		mutable := r.byte()
		if mutable > 1 {
			r.failf("invalid global mutability 0x%x", mutable)
		}
		g.mutable = mutable == 1
		if g.init = m.constant(r, nil); r.err != nil {
			return
		}
		m.globals = append(m.globals, g)
	}
}

func (m *module) readExports(r *reader) {
	spaces := map[kind]int{
		kindFunction: len(m.imports) + len(m.functions), kindTable: len(m.tables), kindMemory: m.memories(), kindGlobal: len(m.globals),
	}
	for range r.count(3, "exports", maxExports) {
		e := export{r.name(), kind(r.byte()), r.u32()}
		if n, ok := spaces[e.kind]; !ok || int64(e.index) >= int64(n) {
			r.failf("the export %.100q refers to an undefined item", e.name)
		}
		if r.err != nil {
			return
		}
		m.exports = append(m.exports, e)
	}
}

func (m *module) memories() int {
	if m.memory == nil {
		return 0
	}
	return 1
}

// typeOf is the type of a function.
func (m *module) typeOf(function uint32) Signature {
	if int(function) < len(m.imports) {
		return m.imports[function].Signature
	}
	return m.types[m.functions[int(function)-len(m.imports)]]
}

// exported are the functions that the module exports.
func (m *module) exported() []Function {
	var all []Function
	for _, e := range m.exports {
		if e.kind == kindFunction {
			all = append(all, Function{Name: e.name, Signature: m.typeOf(e.index)})
		}
	}
	return slices.Clip(all)
}

// dataSegments is how many the module announces; without that no instruction
// may name one.
func (m *module) dataSegments() int {
	if m.dataCount == nil {
		return 0
	}
	return int(*m.dataCount)
}
