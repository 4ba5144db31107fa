package gate

import (
	"bytes"
	"slices"
	"strings"
	"testing"
)

func withSection(id byte, body ...byte) []byte { return section(slices.Clone(header), id, body) }

func withCode(instructions ...byte) []byte {
	return one(0, func(c *code) { *c = append(*c, instructions...) }).bytes()
}

func withImport(description ...byte) []byte {
	return withSection(sectionImport, append([]byte{1, 1, 'm', 1, 'n'}, description...)...)
}

func TestRefusalNamesTheFeature(t *testing.T) {
	t.Parallel()
	for name, modules := range map[string][][]byte{
		"the component model": {[]byte("\x00asm\x0d\x00\x01\x00")},
		"tail calls":          {withCode(0x12, 0), withCode(0x13, 0, 0)},
		"exception handling": {
			withSection(sectionTag, 1, 0, 0), withImport(4, 0, 0), withCode(0x06, 0x40), withCode(0x1f, 0x40, 0), withCode(0xd0, 0x69),
		},
		"garbage collection": {
			withSection(sectionType, 1, 0x5f, 0), withSection(sectionType, 1, 0x4e, 0), withSection(sectionType, 1, 0x60, 1, 0x6e, 0),
			withCode(0xfb, 0x1c), withCode(0x02, 0x6c), withImport(3, 0x6e, 0),
		},
		"typed function references": {
			withSection(sectionType, 1, 0x60, 1, 0x64, 0x70, 0), withCode(0x14, 0), withCode(0xd0, 0),
			withSection(sectionTable, 1, 0x40, 0, 0x70, 0, 1, 0xd0, 0x70, 0x0b),
		},
		"threads":      {withCode(0xfe, 0x10, 2, 0), withSection(sectionMemory, 1, 3, 1, 1), withImport(2, 3, 1, 1)},
		"relaxed SIMD": {withCode(0xfd, 0x80, 2)},
		"extended constant expressions": {
			withSection(sectionGlobal, 1, typeI32, 0, 0x41, 1, 0x41, 2, 0x6a, 0x0b),
			withSection(sectionGlobal, 2, typeI32, 0, 0x41, 1, 0x0b, typeI32, 0, 0x23, 0, 0x0b),
		},
		"64-bit memories":   {withSection(sectionMemory, 1, 4, 1), withSection(sectionTable, 1, 0x70, 4, 1), withImport(2, 4, 1)},
		"multiple memories": {withSection(sectionMemory, 2, 0, 1, 0, 1), withCode(0x28, 0x42, 0, 0)},
		"wide arithmetic":   {withCode(0xfc, 0x13)},
		"half-precision":    {withCode(0xfd, 0xa0, 2)},
		"custom page sizes": {withSection(sectionMemory, 1, 8, 1, 0)},
		"stack switching":   {withCode(0xe0, 0)},
	} {
		for _, module := range modules {
			_, err := Rewrite(module, Options{})
			remedies := []string{"Rust: ", "clang: ", "Go: ", "AssemblyScript: "}
			if name == "garbage collection" || name == "typed function references" {
				remedies = []string{"Kotlin", "compile to JavaScript"}
			}
			for _, want := range append(remedies, "the module uses "+name) {
				if err == nil || !strings.Contains(err.Error(), want) {
					t.Errorf("% x: got %v, want %q", module, err, want)
				}
			}
		}
	}
}

func TestRefusalAdvisesTheModulesToolchain(t *testing.T) {
	t.Parallel()
	component := func(marker string) []byte {
		return section([]byte("\x00asm\x0d\x00\x01\x00"), sectionCustom, appendName(appendName(nil, "producers"), marker))
	}
	importsMemory := func(from string) []byte {
		return withSection(sectionImport, append(appendName(appendName([]byte{1}, from), "memory"), byte(kindMemory), 0, 0)...)
	}
	for _, c := range []struct {
		module []byte
		want   string
	}{
		{component("rustc"), "--target wasm32-wasip1"},
		{component("wasi:http/incoming-handler@0.2.0"), "cache that host as an origin"},
		{component("ComponentizeJS"), "deploy the script itself"},
		{importsMemory("javy_quickjs_provider_v1"), "without -C dynamic"},
		{importsMemory("javy-default-plugin-v3"), "without -C dynamic"},
		{importsMemory("env"), "must define its own memory"},
	} {
		if _, err := Rewrite(c.module, Options{}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: got %v, want %q", c.module, err, c.want)
		}
	}
}

func TestMalformedModuleIsNotBlamedOnAFeature(t *testing.T) {
	t.Parallel()
	for want, module := range map[string][]byte{
		"unsupported instruction 0x27":     withCode(0x27),
		"unsupported instruction 0xfd 154": withCode(0xfd, 0x9a, 1),
		"opcode 0xfc 0 is padded":          withCode(0xfc, 0x80, 0),
		"invalid limits 0x80":              withSection(sectionMemory, 1, 0x80, 1),
		"not valid UTF-8":                  withSection(sectionCustom, 1, 0xff),
	} {
		if _, err := Rewrite(module, Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestElementSegmentMustFitItsTable(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		offset, entries byte
		fits            bool
	}{{0, 1, true}, {1, 0, true}, {1, 1, false}, {0, 2, false}, {2, 0, false}, {0x7f, 1, false}} { // 0x7f is -1
		segment := []byte{1, expressions, byte(opI32Const), c.offset, byte(opEnd), c.entries}
		segment = append(segment, bytes.Repeat([]byte{byte(opRefNull), typeFuncref, byte(opEnd)}, int(c.entries))...)
		_, err := Rewrite(section(withSection(sectionTable, 1, typeFuncref, 0, 1), sectionElement, segment), Options{})
		if c.fits != (err == nil) || err != nil && !strings.Contains(err.Error(), "out of bounds table access") {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
