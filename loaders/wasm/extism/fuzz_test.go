package extism

import (
	"bytes"
	"slices"
	"testing"

	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/tests/support/decoy"
)

// FuzzHostCalls calls host functions in any order and then reads the result. A function may end the
// plug-in, but must not fail itself, and memory must stay accounted for and within its limit.
//
// A call is a function's index and two arguments of one byte each. An argument below 128 stands for
// itself, and another one for the offset of a block or an earlier call's result.
func FuzzHostCalls(f *testing.F) {
	const maxMemory = 2 << 10
	all := functions()
	call := func(name string, a, b byte) []byte {
		return []byte{byte(slices.IndexFunc(all, func(f function) bool { return f.name == name })), a, b}
	}
	f.Add(slices.Concat(call("alloc", 16, 0), call("store_u64", 130, 7), call("output_set", 130, 8), call("free", 130, 0)), "", "")
	f.Add(slices.Concat(call("var_set", 128, 129), call("var_get", 128, 0)), TTL, "1.5d1h")
	f.Add(call("var_set", 128, 129), Status, "retry")
	f.Add(call("http_request", 128, 129), `{"url":"http://`+decoy.Address(f)+`","method":"POST","headers":{"a":"b"}}`, "body")
	f.Fuzz(func(t *testing.T, calls []byte, first, second string) {
		p := New(Limits{MaxMemory: maxMemory, MaxOutput: maxMemory})
		c := p.begin(newHost(t.Context(), new(bytes.Buffer)), "key")
		end := ended(func() {
			results := []uint64{p.memory.copyOf([]byte(first)), p.memory.copyOf([]byte(second))}
			for ; len(calls) >= 3; calls = calls[3:] {
				stack := []uint64{uint64(calls[1]), uint64(calls[2])}
				for i, arg := range stack {
					if arg >= 128 {
						stack[i] = results[int(arg-128)%len(results)]
					}
				}
				all[int(calls[0])%len(all)].body.Call(c, stack)
				results = append(results, stack[0])
			}
		})
		if _, limited := end.(*loader.Error); end != nil && !limited {
			t.Fatalf("a host function panicked: %v", end)
		}
		var held uint64
		for _, b := range p.memory.list {
			if b.bytes != nil {
				held += uint64(len(b.bytes)) + overhead
			}
		}
		if held != p.memory.held || held+p.memory.kept > maxMemory {
			t.Fatalf("blocks hold %d bytes, counted as %d, and vars %d", held, p.memory.held, p.memory.kept)
		}
		if result, err := c.result(0); err == nil && len(result.Value) > maxMemory {
			t.Fatalf("the result has %d bytes", len(result.Value))
		}
	})
}
