package gate

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
	"testing"
)

func repeat(n int, instructions ...byte) []byte { return bytes.Repeat(instructions, n) }

func nested(n int, opening ...byte) []byte {
	return append(repeat(n, opening...), repeat(n, byte(opEnd))...)
}

// withBodies is a module of functions that take and return nothing.
func withBodies(locals uint32, bodies ...[]byte) []byte {
	var p program
	for _, body := range bodies {
		p.functions = append(p.functions, testFunction{locals: locals, body: func(c *code) { *c = append(*c, body...) }})
	}
	return p.bytes()
}

func withName(module []byte, function byte, name string) []byte {
	names := appendName([]byte{1, function}, name)
	return section(module, sectionCustom, appendName(append(appendName(nil, "name"), subsectionFunctions), string(names)))
}

// resumable has the shape of a Go function: a loop around a switch with a case for each place where it can resume.
func resumable(cases int) []byte {
	var c code
	c.begin(opLoop)
	for range cases {
		c.begin(opBlock)
	}
	c.with(opLocalGet, 0)
	c.with(opBrTable, uint32(cases-1))
	for label := range cases {
		c = binary.AppendUvarint(c, uint64(label))
	}
	for closed := range cases {
		c.with(opLocalGet, 0)
		c.begin(opIf)
		c.with(opBr, uint32(cases-closed+1))
		c.op(opEnd)
		c = append(c, repeat(12, byte(opLocalGet), 1, byte(opLocalSet), 2)...)
		c.op(opEnd)
	}
	c.op(opEnd)
	return c
}

func TestLargeGeneratedCodePasses(t *testing.T) {
	t.Parallel()
	// The S3 client's largest function has 6,918 cases and 215,800 instructions.
	if _, err := Rewrite(withBodies(8, resumable(14_000)), Options{}); err != nil {
		t.Error(err)
	}
}

func TestRefusalNamesTheFunction(t *testing.T) {
	t.Parallel()
	block, loop := []byte{byte(opBlock), typeEmpty}, []byte{byte(opLoop), typeEmpty}
	const slow = "the module takes too long to compile"
	for name, c := range map[string]struct {
		locals uint32
		body   []byte
		want   string
	}{
		"instructions":       {1, repeat(maxInstructions, byte(opLocalGet), 0), "500001 instructions, and the limit is 500000"},
		"divisions":          {0, repeat(maxCostly+1, byte(opI32DivU)), "100001 blocks, branches, calls"},
		"deep blocks":        {0, nested(maxBlockNesting+1, block...), "blocks are nested more than 20000 deep"},
		"deep loops":         {0, nested(maxNesting+1, loop...), "loops and conditions are nested more than 1000 deep"},
		"deep conditions":    {0, nested(maxNesting+1, byte(opIf), typeEmpty), "nested more than 1000 deep"},
		"variables in loops": {1000, nested(50, loop...), slow},
		"variables in cases": {1000, resumable(2000), slow},
		"blocks in a row":    {0, repeat(20_000, nested(1, block...)...), slow},
		"blocks in blocks":   {0, nested(maxBlockNesting, block...), slow},
		"exits in a row":     {1, repeat(12_000, byte(opLocalGet), 0, byte(opBrIf), 0), slow},
		"unreachable shortcuts": {0, repeat(10_000, slices.Concat(block, block, []byte{byte(opBr), 0, byte(opBr), 1, byte(opEnd)},
			nested(1, block...), []byte{byte(opEnd)})...), slow},
		"one label": {0, slices.Concat(binary.AppendUvarint([]byte{byte(opBrTable)}, 65_000), make([]byte, 65_001)), slow},
	} {
		t.Run(name, func(t *testing.T) {
			module := withBodies(c.locals, nil, c.body, nil)
			for function, module := range map[string][]byte{
				"function 1 ":          module,
				`function "api.Parse"`: withName(slices.Clip(module), 1, "api.Parse"),
			} {
				_, err := Rewrite(module, Options{})
				for _, want := range []string{function, c.want, "split the function"} {
					if err == nil || !strings.Contains(err.Error(), want) {
						t.Errorf("got %v, want %q", err, want)
					}
				}
			}
		})
	}
}

func TestNameInRefusalIsCleanAndShort(t *testing.T) {
	t.Parallel()
	_, err := Rewrite(withName(withBodies(maxLocals+1, nil), 0, "a\n\x1b"+strings.Repeat("b", 5000)), Options{})
	want := `function "a\n\x1b` + strings.Repeat("b", maxShownName-3) + `": it has more than 10000 local variables: split`
	if err == nil || !strings.HasPrefix(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}
