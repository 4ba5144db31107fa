package extism

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"

	"github.com/cocache/cocache/loaders/wasm/gate"
)

// hostModule is what the development kits of all languages import.
const hostModule = "extism:host/env"

const (
	i32 = api.ValueTypeI32
	i64 = api.ValueTypeI64
)

// function is one function that a plug-in may import.
type function struct {
	name            string
	params, results []api.ValueType
	body            body
}

// body does a function's work. Arguments and result are in stack. It may panic
// with errOver or a *loader.Error to end the plug-in.
type body func(c *call, stack []uint64)

// Call implements api.GoFunction.
func (b body) Call(ctx context.Context, stack []uint64) {
	c := ctx.Value(callKey{}).(*call)
	c.work(0)
	b(c, stack)
}

// Instantiate makes the host module. What it exports, name and type, is all that
// a plug-in may import of Extism.
func Instantiate(ctx context.Context, r wazero.Runtime) error {
	b := r.NewHostModuleBuilder(hostModule)
	for _, f := range functions() {
		b.NewFunctionBuilder().WithGoFunction(f.body, f.params, f.results).Export(f.name)
	}
	if _, err := b.Instantiate(ctx); err != nil {
		return fmt.Errorf("create host module %s: %w", hostModule, err)
	}
	return nil
}

// Offers are the functions that a plug-in may import of Extism.
func Offers() []gate.Function {
	var all []gate.Function
	for _, f := range functions() {
		all = append(all, gate.Function{Module: hostModule, Name: f.name, Signature: gate.Signature{Params: f.params, Results: f.results}})
	}
	return all
}

// functions is every function of the host module. An offset, a length and a
// number of 64 bits are i64; a byte is i32.
func functions() []function {
	type types = []api.ValueType
	return []function{
		{"input_length", nil, types{i64}, inputLength},
		{"input_offset", nil, types{i64}, inputOffset},
		{"input_load_u8", types{i64}, types{i32}, inputLoad8},
		{"input_load_u64", types{i64}, types{i64}, inputLoad64},
		{"output_set", types{i64, i64}, nil, outputSet},
		{"error_set", types{i64}, nil, errorSet},
		{"error_get", nil, types{i64}, errorGet},
		{"alloc", types{i64}, types{i64}, alloc},
		{"free", types{i64}, nil, free},
		{"length", types{i64}, types{i64}, length},
		{"length_unsafe", types{i64}, types{i64}, length},
		{"load_u8", types{i64}, types{i32}, load8},
		{"load_u64", types{i64}, types{i64}, load64},
		{"store_u8", types{i64, i32}, nil, store8},
		{"store_u64", types{i64, i64}, nil, store64},
		{"config_get", types{i64}, types{i64}, configGet},
		{"var_get", types{i64}, types{i64}, varGet},
		{"var_set", types{i64, i64}, nil, varSet},
		{"http_request", types{i64, i64}, types{i64}, httpRequest},
		{"http_status_code", nil, types{i32}, httpStatusCode},
		{"http_headers", nil, types{i64}, httpHeaders},
		{"get_log_level", nil, types{i32}, logLevel},
		{"log_trace", types{i64}, nil, logAt(slog.LevelDebug)},
		{"log_debug", types{i64}, nil, logAt(slog.LevelDebug)},
		{"log_info", types{i64}, nil, logAt(slog.LevelInfo)},
		{"log_warn", types{i64}, nil, logAt(slog.LevelWarn)},
		{"log_error", types{i64}, nil, logAt(slog.LevelError)},
	}
}

// errOver ends a plug-in whose call is over. What ended it, the caller or a
// limit, is for the owner of the context to say.
var errOver = errors.New("the call has already ended")

// call is what belongs to one call of a plug-in, and the context that it runs
// under: host functions find it there.
type call struct {
	Host
	plugin *Plugin
	memory *memory

	answer [1]uint64 // the code that the entry returns

	input      string
	inputBlock uint64 // once the plug-in asked for it

	output      []byte
	outputBlock uint64

	failed  bool
	failure string

	response response
	effort   int // since the context was asked
}

type callKey struct{}

// Value implements context.Context.
func (c *call) Value(key any) any {
	if key == (callKey{}) {
		return c
	}
	return c.Host.Value(key)
}

// patience is the effort after which the context is asked whether the call is
// over, some ten microseconds: asking costs more than most functions do.
const patience = 1000

// work counts one function's effort by the bytes that it touches.
func (c *call) work(bytes int) {
	c.effort += 1 + bytes/64
	if c.effort < patience {
		return
	}
	c.effort = 0
	if c.Err() != nil {
		panic(errOver)
	}
}
