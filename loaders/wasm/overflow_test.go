package wasm

import (
	"strings"
	"testing"

	"github.com/cocache/cocache/runtime/loader"
)

func TestStackOverflowIsNamed(t *testing.T) {
	t.Parallel()
	const (
		stackFirst = "-Wl,--stack-first "
		full       = "stack overflow: the module's stack of 64KiB is full"
	)
	for _, c := range []struct{ name, command, key, want string }{
		{"stack first", freestanding + stackFirst, "deep", full},
		{"unoptimized", freestanding + stackFirst + "-O0 ", "deep", full},
		{"stripped", freestanding + stackFirst + "-Wl,--strip-all ", "deep", full},
		{"constructor", freestanding + stackFirst + "-DCONSTRUCTOR ", "", full},
		{"command", clang + "--target=wasm32-wasi --sysroot=/usr -DCOMMAND " + stackFirst, "", full},
		{"data first", freestanding, "deep", "stack overflow: the stack has grown into the module's data"},
		{"another trap", freestanding + stackFirst, "other", "failed: trap: out of bounds"},
		{"another trap with data first", freestanding, "other", "failed: trap: out of bounds"},
	} {
		l, err := Open(t.Context(), Spec{Module: compileState(t, c.command+"overflow.c"), Capabilities: quiet()})
		if err == nil {
			_, err = l.Load(t.Context(), loader.Request{Key: c.key})
			_ = l.Close()
		}
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
	}
}
