package wasm

import "testing"

// Plain wazero compiles these programs wrongly on amd64. The values are those of the same modules in Node.js.
func TestMiscompiledPrograms(t *testing.T) {
	t.Parallel()
	const command = "clang --target=wasm32-wasi --sysroot=/usr -Wl,--stack-first "
	for _, c := range []struct{ source, flags, key, want string }{
		{"select.c", "-O1", "100 0", "119 4.60517"},
		{"select.c", "-O2", "100 0", "119 4.60517"},
		{"select.c", "-Os", "100 0", "119 4.60517"},
		{"bitselect.c", "-O2 -msimd128", "1", "2 64"},
	} {
		t.Run(c.source+" "+c.flags, func(t *testing.T) {
			module := compileState(t, command+c.flags+" ../miscompiled/"+c.source)
			wantValue(t, mustOpen(t, Spec{Module: module, Capabilities: quiet()}), c.key, c.want)
		})
	}
	t.Run("mask.ts", func(t *testing.T) {
		module := committed(t, "testdata/miscompiled/mask.wasm")
		wantValue(t, mustOpen(t, Spec{Module: module, Capabilities: quiet()}), "", "1")
	})
}
