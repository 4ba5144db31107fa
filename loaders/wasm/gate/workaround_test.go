package gate

import (
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/tetratelabs/wazero"
)

// valueKind is a type with the instructions that load and store it.
type valueKind struct {
	code        byte
	load, store opcode
}

var valueKinds = []valueKind{
	{typeI32, 0x28, 0x36}, {typeI64, 0x29, 0x37}, {typeF32, 0x2a, 0x38}, {typeF64, 0x2b, 0x39},
	{typeV128, prefixVector << 8, prefixVector<<8 | 0x0b},
}

// operation is an instruction that takes and leaves only values.
type operation struct {
	instruction
	params []valueKind
	result valueKind
}

// liveValues is more than any platform has registers.
const liveValues = 40

// module has one function, which applies o liveValues times. It loads all operands first and stores all
// results last, so the compiler runs out of registers. A value takes 16 bytes of the memory.
func (o *operation) module(times int) []byte {
	var c code
	kinds := append(slices.Clone(o.params), o.result)
	c = binary.AppendUvarint(c, uint64(len(kinds)))
	for _, kind := range kinds {
		c = append(c, byte(times), kind.code)
	}
	local := func(position, n int) uint32 { return uint32(position*times + n) }
	for position, kind := range o.params {
		for n := range times {
			c.constant(opI32Const, 0)
			c.with(kind.load, 0, 16*local(position, n))
			c.with(opLocalSet, local(position, n))
		}
	}
	for n := range times {
		for position := range o.params {
			c.with(opLocalGet, local(position, n))
		}
		c.add(&o.instruction)
		c.with(opLocalSet, local(len(o.params), n))
	}
	for position, kind := range kinds {
		for n := range times {
			c.constant(opI32Const, 0)
			c.with(opLocalGet, local(position, n))
			c.with(kind.store, 0, 16*local(position, n))
		}
	}
	c.op(opEnd)
	out := section(slices.Clone(header), sectionType, []byte{1, 0x60, 0, 0})
	out = section(out, sectionFunction, []byte{1, 0})
	out = section(out, sectionMemory, []byte{1, 0, 1})
	out = section(out, sectionExport, append(appendName(append(appendName([]byte{2}, "f"), byte(kindFunction), 0), "memory"), byte(kindMemory), 0))
	return section(out, sectionCode, append(binary.AppendUvarint([]byte{1}, uint64(len(c))), c...))
}

// findTypes tries signatures until the engine's validation accepts one, starting with the one that o has.
func (o *operation) findTypes(validator wazero.Runtime) bool {
	isValid := func() bool {
		_, err := validator.CompileModule(context.Background(), o.module(1))
		return err == nil
	}
	if isValid() {
		return true
	}
	vector := valueKinds[4]
	for _, first := range valueKinds {
		for _, params := range [][]valueKind{{first}, {first, first}, {vector, first}, {first, first, first}, {first, first, valueKinds[0]}} {
			for _, o.result = range valueKinds {
				o.params = params
				if isValid() {
					return true
				}
			}
		}
	}
	return false
}

// operations returns every numeric and vector instruction that the gate admits.
func operations(t *testing.T) (all []*operation) {
	t.Helper()
	validator := newRuntime(t, wazero.NewRuntimeConfigInterpreter(), nil)
	const firstNumeric, lastNumeric, opShuffle = 0x45, 0xc4, prefixVector<<8 | 0x0d
	last := &operation{}
	for _, prefix := range []opcode{0, prefixMisc << 8, prefixVector << 8} {
		for op := prefix; op <= prefix|0xff; op++ {
			o := &operation{instruction{op: op, shape: shapeOf(op), lane: 1}, last.params, last.result}
			switch {
			case op == opShuffle:
				o.bytes = []byte{31, 0, 17, 2, 3, 20, 5, 6, 7, 24, 9, 10, 27, 12, 13, 14}
			case o.shape != bare && o.shape != lane, prefix == 0 && op != opSelect && (op < firstNumeric || op > lastNumeric):
				continue
			}
			if !o.findTypes(validator) {
				t.Fatalf("no signature fits instruction %#x", op)
			}
			all, last = append(all, o), o
		}
	}
	return all
}

// operands returns a memory's content. It has no NaN, whose bits a result need not keep, and no number that
// traps. Floats are positive, because a square root would be NaN.
func (o *operation) operands(random *rand.Rand) (memory []byte) {
	float := func() float64 { return 1 + 1e6*random.Float64() }
	for _, kind := range o.params {
		for range 2 * liveValues {
			bits := random.Uint64()>>random.IntN(56) | 1
			switch kind.code {
			case typeF64:
				bits = math.Float64bits(float())
			case typeF32, typeV128: // as an f64, the pair is positive and finite too
				bits = uint64(math.Float32bits(float32(float())))<<32 | uint64(math.Float32bits(float32(float())))
			}
			memory = binary.LittleEndian.AppendUint64(memory, bits)
		}
	}
	return memory
}

// A compiler's faults in register allocation show only when the registers run out.
func TestArithmeticWithoutFreeRegisters(t *testing.T) {
	ctx, random := context.Background(), rand.New(rand.NewPCG(1, 2))
	interpreter := newRuntime(t, wazero.NewRuntimeConfigInterpreter(), nil)
	compiler := newRuntime(t, wazero.NewRuntimeConfigCompiler(), &host{limit: math.MaxInt})
	run := func(engine wazero.Runtime, module, memory []byte) string {
		started, err := engine.Instantiate(ctx, module)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = started.Close(ctx) }()
		started.Memory().Write(0, memory)
		return instance{Module: started}.do("f", nil)
	}
	all := operations(t)
	for _, o := range all {
		original, operands := o.module(liveValues), o.operands(random)
		gated, err := Rewrite(original, Options{})
		if err != nil {
			t.Fatal(err)
		}
		want := run(interpreter, original, operands)
		if got := run(compiler, gated.Binary, operands); got != want || !strings.HasPrefix(want, "[] returned") {
			t.Errorf("instruction %#x: compiled %s, interpreted %s", o.op, got, want)
		}
	}
	if len(all) < 340 {
		t.Errorf("only %d instructions were tried", len(all))
	}
}

func TestRemainderAtItsLimits(t *testing.T) {
	edges := []int64{0, 1, -1, 2, -2, 7, -7, math.MinInt32, math.MaxInt32, math.MinInt64, math.MaxInt64}
	for op, kind := range map[opcode]valueKind{opI32RemS: valueKinds[0], opI32RemU: valueKinds[0], opI64RemS: valueKinds[1], opI64RemU: valueKinds[1]} {
		o := operation{instruction{op: op, shape: bare}, []valueKind{kind, kind}, kind}
		gated, err := Rewrite(o.module(1), Options{})
		if err != nil {
			t.Fatal(err)
		}
		original := mustStart(t, wazero.NewRuntimeConfigInterpreter(), o.module(1))
		compiled := mustStart(t, wazero.NewRuntimeConfigCompiler(), gated.Binary)
		for _, a := range edges {
			for _, b := range edges {
				run := func(i instance) string {
					i.Memory().WriteUint64Le(0, uint64(a))
					i.Memory().WriteUint64Le(16, uint64(b))
					return i.do("f", nil)
				}
				if got, want := run(compiled), run(original); got != want {
					t.Errorf("instruction %#x of %d and %d: %s, want %s", op, a, b, got, want)
				}
			}
		}
	}
}

// After a call, the compiler computes an address again without checking it again. The memory is untouched
// apart from one page, so it takes only address space.
func TestConstantAddressAbove2GiB(t *testing.T) {
	const pages = 1<<15 + 1
	ctx, i32 := context.Background(), valueKinds[0]
	for address, offset := range map[int64]uint32{math.MinInt32 + 8: 0, math.MaxInt32: 9, 8: 1 << 31} {
		p := program{memory: binary.AppendUvarint([]byte{0}, pages), functions: []testFunction{{1, 1, 1, func(c *code) {
			c.constant(opI32Const, address)
			c.with(opLocalTee, 1)
			c.with(opLocalGet, 0)
			c.with(i32.store, 0, offset)
			c.with(opCall, 1)
			c.with(opLocalGet, 1)
			c.with(i32.load, 0, offset)
		}}, {body: func(*code) {}}}}
		gated, err := Rewrite(p.bytes(), Options{})
		if err != nil {
			t.Fatal(err)
		}
		engine := wazero.NewRuntimeWithConfig(ctx, wazero.NewRuntimeConfigCompiler())
		started, err := withHost(t, engine, &host{limit: math.MaxInt}).Instantiate(ctx, gated.Binary)
		if err != nil {
			t.Fatal(err)
		}
		got, err := started.ExportedFunction("f0").Call(ctx, 42)
		if stored, _ := started.Memory().ReadUint32Le(1<<31 + 8); fmt.Sprint(got) != "[42]" || stored != 42 {
			t.Errorf("at %d with offset %d: stored %d, read %v, %v", address, offset, stored, got, err)
		}
	}
}
