package gate

import (
	"context"
	"encoding/binary"
	"strings"
	"testing"

	"github.com/tetratelabs/wazero"
)

// ends runs f0 of a program that would go on for ever, or for longer than
// anybody waits, and sees that the gate ends it.
func ends(t *testing.T, p program, want string) {
	t.Helper()
	m, err := Rewrite(p.bytes(), Options{})
	if err != nil {
		t.Fatal(err)
	}
	i := mustStart(t, wazero.NewRuntimeConfigCompiler(), m.Binary)
	i.limit = 5_000_000
	_, err = i.ExportedFunction("f0").Call(context.Background(), make([]uint64, p.functions[0].params)...)
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("got %v, want %q", err, want)
	}
}

func TestWhatDoesNotEnd(t *testing.T) {
	forever := func(body func(c *code)) program {
		p := one(1, func(c *code) {
			c.begin(opLoop)
			body(c)
			c.with(opBr, 0)
			c.op(opEnd)
			c.constant(opI32Const, 0)
		})
		p.memory, p.tables = []byte{0, 64}, [][]byte{{0, 1}}
		return p
	}
	bulk := func(op opcode, indices ...uint32) func(c *code) {
		return func(c *code) {
			c.constant(opI32Const, 0)
			c.constant(opI32Const, 0)
			c.constant(opI32Const, 64<<16)
			c.with(op, indices...)
		}
	}
	for name, p := range map[string]program{
		"loop":        forever(func(*code) {}),
		"memory.fill": forever(bulk(opMemoryFill, 0)),
		"memory.copy": forever(bulk(opMemoryCopy, 0, 0)),
		"memory.grow": forever(func(c *code) {
			c.constant(opI32Const, 1)
			c.with(opMemoryGrow, 0)
			c.with(opLocalSet, 1)
		}),
		"table.grow": forever(func(c *code) {
			c.op(opRefNull)
			*c = append(*c, typeFuncref)
			c.constant(opI32Const, 1000)
			c.with(opTableGrow, 0)
			c.with(opLocalSet, 1)
		}),
		"calls without a loop": chain(40),
	} {
		t.Run(name, func(t *testing.T) { ends(t, p, errOutOfFuel.Error()) })
	}
}

// chain is n functions, each calling the next one twice.
func chain(n int) program {
	var p program
	for i := range n {
		p.functions = append(p.functions, testFunction{body: func(c *code) {
			if i+1 < n {
				c.with(opCall, uint32(i)+1)
				c.with(opCall, uint32(i)+1)
			}
		}})
	}
	return p
}

// A guest that returns for long, a little work after each call, is seen on the way.
func TestWorkAfterCalls(t *testing.T) {
	m, err := Rewrite(one(1, func(c *code) {
		c.with(opLocalGet, 0)
		c.begin(opIf)
		c.with(opLocalGet, 0)
		c.constant(opI32Const, 1)
		c.op(opI32Sub)
		c.with(opCall, 0)
		c.with(opLocalSet, 1)
		c.op(opEnd)
		c.constant(opI32Const, 150)
		c.with(opLocalSet, 1)
		c.begin(opLoop)
		c.with(opLocalGet, 1)
		c.constant(opI32Const, 1)
		c.op(opI32Sub)
		c.with(opLocalTee, 1)
		c.with(opBrIf, 0)
		c.op(opEnd)
		c.with(opLocalGet, 0)
	}).bytes(), Options{})
	if err != nil {
		t.Fatal(err)
	}
	i := mustStart(t, wazero.NewRuntimeConfigCompiler(), m.Binary)
	i.do("f0", []uint64{10_000})
	i.do("f0", []uint64{0}) // comes by with what the first call owes
	if i.most > 10*testRation {
		t.Errorf("a guest came by after %d instructions, with a ration of %d", i.most, testRation)
	}
}

// An operation on more than there is fails at once, and its price must not make
// the account overflow: not even when that is a little overdrawn already, as it is
// behind a function that has counted and calls nothing.
func TestHugeGrowth(t *testing.T) {
	const turns, loop = 2000, 100
	countdown := func(c *code, local uint32, body func()) {
		c.begin(opLoop)
		body()
		c.with(opLocalGet, local)
		c.constant(opI32Const, 1)
		c.op(opI32Sub)
		c.with(opLocalTee, local)
		c.with(opBrIf, 0)
		c.op(opEnd)
	}
	p := program{tables: [][]byte{{0, 1}}, functions: []testFunction{
		{params: 1, locals: 1, body: func(c *code) {
			countdown(c, 0, func() {
				c.constant(opI32Const, loop)
				c.with(opCall, 1)
				c.op(opRefNull)
				*c = append(*c, typeFuncref)
				c.constant(opI32Const, -1)
				c.with(opTableGrow, 0)
				c.with(opLocalSet, 1)
			})
		}},
		{params: 1, body: func(c *code) { countdown(c, 0, func() {}) }},
	}}
	m, err := Rewrite(p.bytes(), Options{})
	if err != nil {
		t.Fatal(err)
	}
	i := mustStart(t, wazero.NewRuntimeConfigCompiler(), m.Binary)
	i.do("f0", []uint64{turns})
	if i.spent < turns*loop || i.most > 10*testRation {
		t.Errorf("%d turns of a loop took %d, at most %d between two pauses", turns*loop, i.spent, i.most)
	}
}

// The stack of the engine is memory of the host, whatever the functions on it
// look like.
func TestRecursion(t *testing.T) {
	for name, locals := range map[string]uint32{"plain": 0, "with many variables": 5000} {
		t.Run(name, func(t *testing.T) {
			ends(t, one(locals, func(c *code) {
				for l := range locals {
					c.with(opLocalGet, 0)
					c.with(opLocalSet, l+1)
				}
				c.with(opLocalGet, 0)
				c.with(opCall, 0)
				for l := range locals {
					c.with(opLocalGet, l+1)
					c.op(opI32Add)
				}
			}), errTooDeep.Error())
		})
	}
}

func TestStartFunction(t *testing.T) {
	m, err := Rewrite(program{start: true, functions: []testFunction{{body: func(c *code) {
		c.begin(opLoop)
		c.with(opBr, 0)
		c.op(opEnd)
	}}}}.bytes(), Options{})
	if err != nil {
		t.Fatal(err)
	}
	h := &host{limit: 1_000_000}
	_, err = newRuntime(t, wazero.NewRuntimeConfigCompiler(), h).Instantiate(context.Background(), m.Binary)
	if err == nil || !strings.Contains(err.Error(), errOutOfFuel.Error()) {
		t.Fatalf("got %v", err)
	}
}

// A long way without a branch is paid in full.
func TestStraightCode(t *testing.T) {
	const instructions = 150_000
	m, err := Rewrite(one(0, func(c *code) {
		for range instructions / 4 {
			c.with(opLocalGet, 0)
			c.constant(opI32Const, 1)
			c.op(opI32Add)
			c.with(opLocalSet, 0)
		}
		c.with(opLocalGet, 0)
	}).bytes(), Options{})
	if err != nil {
		t.Fatal(err)
	}
	i := mustStart(t, wazero.NewRuntimeConfigInterpreter(), m.Binary)
	for range 10 {
		i.do("f0", []uint64{0})
	}
	// The last call has not been settled with the host.
	if i.spent < 9*instructions || i.spent > 11*instructions {
		t.Errorf("ten calls of %d instructions took %d", instructions, i.spent)
	}
}

func TestTablesStayBounded(t *testing.T) {
	p := one(0, func(c *code) {
		c.op(opRefNull)
		*c = append(*c, typeFuncref)
		c.with(opLocalGet, 0)
		c.with(opTableGrow, 1)
	})
	p.tables = [][]byte{{0, 5}, {1, 7, 0xff, 0xff, 0xff, 0xff, 0xf}}
	m, err := Rewrite(p.bytes(), Options{})
	if err != nil {
		t.Fatal(err)
	}
	i := mustStart(t, wazero.NewRuntimeConfigCompiler(), m.Binary)
	room := uint64(maxTableEntries-12) / 2
	for n, want := range map[uint64]string{room + 1: "[4294967295]", room: "[7]"} {
		if got := i.do("f0", []uint64{n}); n > room && !strings.HasPrefix(got, want) {
			t.Errorf("grow by %d: %s, want %s", n, got, want)
		}
	}
}

// What is refused, and in which words.
func TestRefused(t *testing.T) {
	nothing := one(0, func(c *code) { c.with(opLocalGet, 0) }).bytes()
	huge := binary.AppendUvarint(nil, 1<<32-1)
	body := func(locals uint32, f func(c *code)) []byte { return one(locals, f).bytes() }
	for name, c := range map[string]struct {
		module []byte
		want   string
	}{
		"nothing":                 {nil, "this is not a WebAssembly module"},
		"text":                    {[]byte("(module)"), "this is not a WebAssembly module"},
		"half a module":           {nothing[:len(nothing)-5], "expected 6 bytes but only 1 remain"},
		"functions without end":   {section(append([]byte{}, header...), sectionFunction, huge), "4294967295 functions: at most"},
		"types without end":       {section(append([]byte{}, header...), sectionType, huge), "4294967295 types: at most"},
		"more items than bytes":   {section(append([]byte{}, header...), sectionType, []byte{100}), "too short for the 100 types"},
		"sections out of order":   {section(nothing, sectionType, []byte{0}), "section 1 is unknown or out of order"},
		"an unknown section":      {section(append([]byte{}, header...), 14, nil), "section 14"},
		"an imported memory":      {section(append([]byte{}, header...), sectionImport, append(appendName(appendName([]byte{1}, "env"), "memory"), 2, 0, 1)), `imports "env.memory", which is not a function`},
		"compact imports":         {withSection(sectionImport, 1, 1, 'm', 0, 0x7f, 1, 1, 'n', 0, 0), "uses compact imports"},
		"compact imports, typed":  {withSection(sectionImport, 1, 1, 'm', 0, 0x7e, 0, 0, 1, 1, 'n'), "uses compact imports"},
		"the gate's own variable": {body(0, func(c *code) { c.with(opLocalGet, 1) }), "unknown local variable 1"},
		"the gate's own global":   {body(0, func(c *code) { c.with(opGlobalGet, 0) }), "unknown global 0"},
		"the gate's own function": {body(0, func(c *code) { c.with(opCall, 1) }), "unknown function 1"},
		"an outer block":          {body(0, func(c *code) { c.with(opBr, 1) }), "unknown branch label 1"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := Rewrite(c.module, Options{})
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}
