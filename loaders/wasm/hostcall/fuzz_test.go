package hostcall

import (
	"context"
	"encoding/binary"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/sys"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/tests/support/decoy"
)

// FuzzHostCalls calls host functions with any arguments and memory. A function may end the guest,
// but must not fail itself or hold too many handles. The guest has no network access.
//
// A call is a function's index and two bytes per argument. Arguments are signed, so they reach
// both ends of the address space.
func FuzzHostCalls(f *testing.F) {
	all := functions()
	call := func(name string, args ...uint16) []byte {
		b := []byte{byte(slices.IndexFunc(all, func(f function) bool { return f.name == name }))}
		for _, arg := range args {
			b = binary.LittleEndian.AppendUint16(b, arg)
		}
		return b
	}
	const h = stderr + 2 // the first handle
	f.Add(slices.Concat(call("get", 0, 5, 5, 1), call("info", h, 100, 50), call("read", h, 100, 3), call("close", h)), []byte("users7"))
	request := "GET http://" + decoy.Address(f) + "/\nA: b\n\nbody"
	f.Add(slices.Concat(call("fetch", 0, uint16(len(request))), call("read", h, 100, 50)), []byte(request))
	const options = "timeout-ms: 5\nredirect: manual\nvia: http://a.invalid/\n"
	size := uint16(len(request))
	f.Add(slices.Concat(call("fetch_with", 0, size, size, uint16(len(options))), call("fd_fdstat_get", h, 200),
		call("trailers", h, 200, 50), call("details", h, 200, 50)), []byte(request+options))
	f.Add(call("fd_write", 1, 0, 1, 100), []byte("\x08\x00\x00\x00\x03\x00\x00\x00a\nb"))
	for _, function := range all {
		f.Add(call(function.name, slices.Repeat([]uint16{1}, len(function.params))...), []byte{})
	}
	runtime := wazero.NewRuntimeWithConfig(f.Context(), wazero.NewRuntimeConfigInterpreter())
	f.Cleanup(func() { _ = runtime.Close(context.Background()) })
	module, err := runtime.Instantiate(f.Context(), []byte("\x00asm\x01\x00\x00\x00\x05\x03\x01\x00\x01")) // one page of memory
	if err != nil {
		f.Fatal(err)
	}
	host := NewHost(Host{Timeout: 20 * time.Millisecond, Capabilities: capability.Set{
		Log: slog.New(slog.DiscardHandler), Settings: map[string]string{"a": "b"}, Namespaces: reader{},
	}})
	f.Fuzz(func(t *testing.T, calls, content []byte) {
		memory, _ := module.Memory().Read(0, module.Memory().Size())
		clear(memory[copy(memory, content):])
		host.handleCount.Store(0)
		c := host.Begin(t.Context())
		defer c.End()
		defer func() {
			switch p := recover(); p.(type) {
			case nil, *loader.Error, *sys.ExitError:
			default:
				if p != errOver {
					panic(p)
				}
			}
		}()
		for len(calls) > 0 {
			function := all[int(calls[0])%len(all)]
			stack := make([]uint64, max(len(function.params), len(function.results)))
			calls = calls[1:]
			for i := 0; i < len(function.params) && len(calls) >= 2; i, calls = i+1, calls[2:] {
				stack[i] = uint64(int16(binary.LittleEndian.Uint16(calls)))
			}
			function.body.Call(c, module, stack)
			if len(c.handles.open) > maxHandles {
				t.Fatalf("%d handles are open after %s", len(c.handles.open), function.name)
			}
		}
	})
}
