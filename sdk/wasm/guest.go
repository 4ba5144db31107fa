//go:build wasip1

package wasm

import (
	"runtime"
	"slices"
	"strconv"
	"unsafe"

	"github.com/cocache/cocache/sdk/abi"
)

// Handler loads one key. The handler may retain the key.
type Handler func(key []byte, ctx *Context) Result

// BatchHandler loads several keys in one call and returns one Result for each,
// in their order.
type BatchHandler func(keys [][]byte, ctx *Context) []Result

// program is what a Wasm module has to keep between the calls of its exports:
// the handlers, and the two buffers that the host reads and writes. It is used
// by one call at a time.
var program struct {
	load     Handler
	loadAll  BatchHandler
	request  []byte
	response []byte
}

// Handle makes h the module's loader. Call it from an init function. Batches
// are answered key by key, unless HandleAll is called as well.
func Handle(h Handler) { program.load = h }

// HandleAll makes h the loader of batches.
func HandleAll(h BatchHandler) { program.loadAll = h }

//go:wasmexport cocache_abi_v1
func marker() {}

//go:wasmexport cocache_alloc
func alloc(size uint32) uint32 {
	if uint32(cap(program.request)) < size {
		program.request = make([]byte, size)
	}
	program.request = program.request[:size]
	return address(program.request)
}

//go:wasmexport cocache_load
func load(_, _ uint32) uint64 { return respond(eachKey) }

//go:wasmexport cocache_load_all
func loadAll(_, _ uint32) uint64 {
	if program.loadAll == nil {
		return respond(eachKey)
	}
	return respond(allKeys)
}

// respond answers the request that lies in program.request, which is where the
// host was told to write it.
func respond(answer func(r *abi.Request) []Result) uint64 {
	r, err := abi.DecodeRequest(program.request)
	if err != nil {
		panic(err)
	}
	program.response = nil // not reused, because the handler may still have the Result that it belongs to
	results := answer(r)
	var out []byte
	if len(results) == 1 {
		out = results[0].record // so that a large value is not copied again
	}
	for _, result := range results {
		if !result.made {
			result = Error("", "the handler returned no result for this key")
		}
		out = abi.AppendAnswer(out, &result.answer)
	}
	program.response = out
	if len(out) == 0 {
		// Not an answer. The pair of zeros would say that memory ran out.
		return abi.Pack(address(program.request), 0)
	}
	return abi.Pack(address(out), uint32(len(out)))
}

func address(b []byte) uint32 {
	return uint32(uintptr(unsafe.Pointer(unsafe.SliceData(b))))
}

func eachKey(r *abi.Request) []Result {
	results := make([]Result, len(r.Keys))
	c := newContext(r)
	for i, k := range r.Keys {
		results[i] = oneKey(k, c)
	}
	return results
}

func oneKey(k abi.Key, c Context) (result Result) {
	defer recovered(func(failed Result) { result = failed })
	if program.load == nil {
		return Error("", "the module has no handler: call Handle in an init function")
	}
	return program.load([]byte(k.Key), c.of(k))
}

func allKeys(r *abi.Request) (results []Result) {
	failAll := func(failed Result) { results = slices.Repeat([]Result{failed}, len(r.Keys)) }
	defer recovered(failAll)
	keys := make([][]byte, len(r.Keys))
	for i, k := range r.Keys {
		keys[i] = []byte(k.Key)
	}
	c := newContext(r)
	if results = program.loadAll(keys, &c); len(results) != len(keys) {
		failAll(Error("", "the handler returned "+strconv.Itoa(len(results))+" results for "+strconv.Itoa(len(keys))+" keys"))
	}
	return results
}

// recovered turns a panic into an answer, so that it costs the key and not the
// instance.
func recovered(set func(Result)) {
	if p := recover(); p != nil {
		message := "panic: " + panicText(p)
		Log(LevelError, message)
		logStack()
		set(Error("", message))
	}
}

// panicText does without package fmt, which would make every module half a
// megabyte larger.
func panicText(p any) string {
	switch p := p.(type) {
	case error:
		return p.Error()
	case string:
		return p
	case interface{ String() string }:
		return p.String()
	}
	return "a value that is neither an error nor a string"
}

// logStack logs the calls between a handler and its panic, the innermost first, a
// line each.
func logStack() {
	const kit = "github.com/cocache/cocache/sdk/wasm."
	pcs := make([]uintptr, 64)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(0, pcs)])
	for panicked, more := false, true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		if f.Function == kit+"oneKey" || f.Function == kit+"allKeys" {
			return
		}
		if panicked {
			Log(LevelError, "at "+f.Function+" ("+f.File+":"+strconv.Itoa(f.Line)+")")
		}
		panicked = panicked || f.Function == "runtime.gopanic"
	}
}
