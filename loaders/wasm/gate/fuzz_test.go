package gate

import (
	"bytes"
	"context"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tetratelabs/wazero"
)

// FuzzRewrite: whatever comes in, the gate answers; and what passes is valid
// exactly when it was before.
func FuzzRewrite(f *testing.F) {
	modules, err := filepath.Glob("../testdata/corpus/*/*.wasm")
	if err != nil || len(modules) == 0 {
		f.Fatal("the corpus is not there: ", err)
	}
	for _, file := range modules {
		b, err := os.ReadFile(file)
		if err != nil {
			f.Fatal(err)
		}
		if len(b) < 10_000 {
			f.Add(b)
		}
	}
	// The fuzzer tries to shorten each input that adds coverage, for up to a minute and without
	// fuzzing meanwhile. That fails for a module, because deleting bytes breaks its section sizes.
	if err := flag.Set("test.fuzzminimizetime", "1x"); err != nil {
		f.Fatal(err)
	}
	f.Fuzz(checkRewrite)
}

// FuzzFunction mutates only a function's body, so that instructions can be inserted and deleted
// without breaking the module around them.
func FuzzFunction(f *testing.F) {
	f.Add([]byte("\x02\x40\x03\x40\x20\x00\x0e\x01\x00\x01\x0b\x0b\x20\x01"))                 // block, loop, br_table
	f.Add([]byte("\x20\x00\x04\x7f\x41\x01\x10\x00\x05\x41\x00\x41\x00\x11\x00\x00\x0b\x0f")) // if, call, call_indirect
	f.Add([]byte("\x41\x00\x41\x00\x20\x00\xfc\x0b\x00\x41\x00\x28\x02\x00\x40\x00"))         // memory.fill, load, grow
	f.Add([]byte("\xd2\x00\x41\x01\xfc\x0f\x00\xfd\x11\xfd\x1b\x00"))                         // table.grow, SIMD
	f.Fuzz(func(t *testing.T, body []byte) {
		p := one(2, func(c *code) { *c = append(*c, body...) })
		p.memory, p.tables = []byte{0, 1}, [][]byte{{0, 1}}
		checkRewrite(t, p.bytes())
	})
}

func checkRewrite(t *testing.T, original []byte) {
	aboveData := HasStackAboveData(original)
	gated, err := Rewrite(original, Options{})
	if err != nil {
		return
	}
	if aboveData != (gated.StackBottom > 0) || gated.StackBottom > gated.StackTop {
		t.Errorf("the stack is from %d to %d, and HasStackAboveData reports %t", gated.StackBottom, gated.StackTop, aboveData)
	}
	before, after := validate(t, withoutCustom(original)), validate(t, gated.Binary)
	if before != nil && strings.Contains(before.Error(), " reserved byte") {
		return // a zero written in more bytes than one, which the gate reads as a zero
	}
	if (before == nil) != (after == nil) {
		t.Errorf("the original: %v, rewritten: %v", before, after)
	}
}

// validate asks the engine, without the cost of compiling.
func validate(t *testing.T, binary []byte) error {
	ctx := context.Background()
	r := wazero.NewRuntimeWithConfig(ctx, wazero.NewRuntimeConfigInterpreter())
	defer r.Close(ctx)
	_, err := r.CompileModule(ctx, binary)
	return err
}

// withoutCustom is a module without the sections that only say something. The
// engine believes the numbers in them, and names that cannot be read are no
// reason for the gate to refuse a module.
func withoutCustom(module []byte) []byte {
	r := &reader{data: module}
	out := bytes.Clone(r.bytes(len(header)))
	for r.left() > 0 {
		id := r.byte()
		if body := r.bytes(int(r.u32())); id != sectionCustom {
			out = section(out, id, body)
		}
	}
	return out
}
