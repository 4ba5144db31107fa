package wasm

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/cocache/cocache/runtime/loader"
)

// TestExtism runs a plug-in that was built for Extism as it is. What its kind
// can do is tested in package extism; here it is a loader like others.
func TestExtism(t *testing.T) {
	module, err := os.ReadFile("extism/testdata/assemblyscript/plugin.wasm")
	if err != nil {
		t.Fatal(err)
	}
	set := quiet()
	set.Settings = map[string]string{"greeting": "hello"}
	l := mustOpen(t, Spec{Module: module, Timeout: time.Second, Capabilities: set})
	if _, ok := l.(loader.BatchLoader); ok {
		t.Error("a plug-in has no batch")
	}
	for key, want := range map[string]string{"echo/\x00\xff": "\x00\xff", "greeting/": "hello"} {
		if r, err := l.Load(t.Context(), loader.Request{Key: key}); err != nil || string(r.Value) != want {
			t.Errorf("%q: %q, %v", key, r.Value, err)
		}
	}
	fails(t, l, "error/no luck", loader.Failed, "no luck")
	fails(t, l, "panic/oh", loader.Failed, "oh")
	if r, err := l.Load(t.Context(), loader.Request{Key: "echo/again"}); err != nil || string(r.Value) != "again" {
		t.Errorf("after a panic: %q, %v", r.Value, err)
	}
}

func TestABI(t *testing.T) {
	both := good()
	both.imports = []imported{{"extism:host/env", "input_length", nil, []byte{i64}}}
	for name, c := range map[string]struct {
		module assembly
		abi    ABI
		want   string
	}{
		"looks like both":     {both, "", "choose one with loader.wasm.abi"},
		"is no plug-in":       {good(), Extism, "does not export the function load () -> (i32)"},
		"an unknown word":     {good(), "v2", "must be auto, cocache, extism or wasi"},
		"said to be a loader": {both, Native, ""},
	} {
		t.Run(name, func(t *testing.T) {
			l, err := Open(t.Context(), Spec{Module: c.module.bytes(), ABI: c.abi, Capabilities: quiet()})
			if err == nil {
				err = l.Close()
			}
			if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}
