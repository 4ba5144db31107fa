package gate

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"testing"

	"github.com/tetratelabs/wazero"
)

// A deployed module can be at any limit, and must still pass with what the workarounds add.
func TestWorkaroundsCountTowardNoLimit(t *testing.T) {
	t.Parallel()
	get := []byte{byte(opLocalGet), 0}
	vector := slices.Concat(get, []byte{prefixVector, 0x11}) // i32x4.splat
	shuffle := slices.Concat(vector, vector, []byte{prefixVector, 0x0d}, make([]byte, 16), []byte{0x1a})
	for name, body := range map[string][]byte{
		"copies":   slices.Concat(get, repeat(maxInstructions-3, byte(opI32Clz)), []byte{0x1a}),
		"shuffles": repeat((maxInstructions-1)/6, shuffle...),
		"selects":  slices.Concat(get, repeat((maxInstructions-3)/3, slices.Concat(get, get, []byte{byte(opSelect)})...), []byte{0x1a}),
	} {
		if _, err := Rewrite(withBodies(maxLocals, body), Options{}); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The compiler's time grows with the square of the basic blocks in a row.
func TestSplitsNeedABranch(t *testing.T) {
	splits := func(n int) int {
		get := []byte{byte(opLocalGet), 0}
		step := slices.Concat(get, []byte{byte(opI32And)}, get, []byte{byte(opI32LtU)}, get, get, []byte{byte(opSelect)})
		gated, err := Rewrite(withBodies(1, slices.Concat(get, repeat(n, step...), []byte{byte(opBrIf), 0})), Options{})
		if err != nil {
			t.Fatal(err)
		}
		return bytes.Count(gated.Binary, []byte{byte(opBlock), typeEmpty, byte(opEnd)})
	}
	if one, many := splits(1), splits(1000); one != 1 || many != 1 {
		t.Errorf("%d splits for one step and %d for a thousand, want 1", one, many)
	}
}

// withParams is a module whose only function has the given parameters, and is in a table.
func withParams(params, body []byte) []byte {
	out := section(slices.Clone(header), sectionType, append(appendName([]byte{1, 0x60}, string(params)), 0))
	out = section(out, sectionFunction, []byte{1, 0})
	out = section(out, sectionTable, []byte{1, typeFuncref, 0, 1})
	out = section(out, sectionExport, append(appendName([]byte{1}, "f"), byte(kindFunction), 0))
	out = section(out, sectionElement, []byte{1, 0, byte(opI32Const), 0, byte(opEnd), 1, 0})
	return section(out, sectionCode, slices.Concat(binary.AppendUvarint([]byte{1}, uint64(len(body)+2)), []byte{0}, body, []byte{byte(opEnd)}))
}

// Copied arguments take room on the stack, so the meter must stop a recursion before the engine does.
func TestRecursionWithCopiedArgumentsIsStopped(t *testing.T) {
	const params = 100
	var c code
	for n := range uint32(params) {
		c.with(opLocalGet, n)
	}
	c.with(opCall, 0)
	gated, err := Rewrite(withParams(repeat(params, typeF64), c), Options{})
	if err != nil {
		t.Fatal(err)
	}
	i := mustStart(t, wazero.NewRuntimeConfigCompiler(), gated.Binary)
	i.limit = math.MaxInt
	if got, want := i.do("f", make([]uint64, params)), "[] "+errTooDeep.Error()+" (recovered by wazero)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// FuzzArguments mutates a function that can call itself with any types.
func FuzzArguments(f *testing.F) {
	all := []byte{typeF64, typeI32, typeV128, typeExternref, typeF32, typeV128, typeI64}
	const arguments = "\x20\x00\x20\x01\x20\x02\x20\x03\x20\x04\x20\x05\x20\x06"
	f.Add(all, []byte(arguments+"\x10\x00"))                                               // call
	f.Add(all, []byte(arguments+"\x41\x00\x11\x00\x00"))                                   // call_indirect
	f.Add(all, []byte("\x00\x1b\x10\x00\x1c\x01\x7c\x1a"))                                 // without operands, in unreachable code
	f.Add(all, []byte("\x20\x02\x20\x05\xfd\x0d0123456789abcdef\xfd\xc4\x01\x67\x1a"))     // shuffle, bitmask, clz
	f.Add(all, []byte("\x41\x00\x20\x01\x20\x01\x71\x48\x04\x40\x20\x06\xba\x1a\x0f\x0b")) // and, lt_s, if, convert
	f.Fuzz(func(t *testing.T, params, body []byte) { checkRewrite(t, withParams(params, body)) })
}
