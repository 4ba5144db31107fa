package gate

import (
	"os"
	"testing"
)

func TestHasStackAboveData(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]bool{
		"corpus/programs/programs-O0.wasm":                  true,
		"corpus/programs/programs-O2.wasm":                  true,
		"corpus/programs/programs-O2-new.wasm":              true,
		"guest-c/guest.wasm":                                false, // linked with --stack-first
		"corpus/rust/rust-O3.wasm":                          false,
		"corpus/assemblyscript/assemblyscript-O3.wasm":      false,
		"corpus/assemblyscript/assemblyscript-debug.wasm":   false,
		"corpus/assemblyscript/assemblyscript-minimal.wasm": false,
		"guest-assemblyscript/guest.wasm":                   false,
	} {
		module, err := os.ReadFile("../testdata/" + name)
		if err != nil {
			t.Fatal(err)
		}
		if got := HasStackAboveData(module); got != want {
			t.Errorf("%s: got %t, want %t", name, got, want)
		}
	}
}
