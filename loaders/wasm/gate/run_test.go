package gate

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
)

const testRation = 10_000

// host gives a module ration after ration, until it has had the limit.
type host struct {
	spent, limit int
	most         int // that was spent between two pauses
}

func (h *host) Call(_ context.Context, _ api.Module, stack []uint64) {
	if int32(stack[1]) < 0 {
		panic(errTooDeep)
	}
	spent := testRation - int(int32(stack[0]))
	h.most = max(h.most, spent)
	if h.spent += spent; h.spent > h.limit {
		panic(errOutOfFuel)
	}
	stack[0] = testRation
}

var (
	errTooDeep   = errors.New("nested too deep")
	errOutOfFuel = errors.New("out of fuel")
)

var i32Type = []api.ValueType{api.ValueTypeI32, api.ValueTypeI32, api.ValueTypeI32, api.ValueTypeI32}

// newRuntime has the gate's host module and what AssemblyScript imports.
func newRuntime(t testing.TB, c wazero.RuntimeConfig, h *host) wazero.Runtime {
	t.Helper()
	return withHost(t, wazero.NewRuntimeWithConfig(context.Background(), c.WithMemoryLimitPages(1024)), h)
}

func withHost(t testing.TB, r wazero.Runtime, h *host) wazero.Runtime {
	t.Helper()
	ctx := context.Background()
	t.Cleanup(func() { _ = r.Close(ctx) })
	_, err := r.NewHostModuleBuilder(HostModule).NewFunctionBuilder().
		WithGoModuleFunction(h, i32Type[:2], i32Type[:1]).Export(Pause).Instantiate(ctx)
	if err != nil {
		t.Fatal(err)
	}
	_, err = r.NewHostModuleBuilder("env").NewFunctionBuilder().
		WithGoModuleFunction(api.GoModuleFunc(func(context.Context, api.Module, []uint64) { panic("abort") }), i32Type, nil).
		Export("abort").Instantiate(ctx)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// instance is a module that runs, and its host.
type instance struct {
	api.Module
	*host
}

func start(t testing.TB, c wazero.RuntimeConfig, binary []byte) (instance, error) {
	t.Helper()
	h := &host{limit: 1 << 40}
	mod, err := newRuntime(t, c, h).InstantiateWithConfig(context.Background(), binary, wazero.NewModuleConfig().WithStartFunctions())
	if err != nil {
		return instance{}, err
	}
	return instance{mod, h}, nil
}

func mustStart(t testing.TB, c wazero.RuntimeConfig, binary []byte) instance {
	t.Helper()
	i, err := start(t, c, binary)
	if err != nil {
		t.Fatal(err)
	}
	return i
}

// do calls a function and says all that can be seen afterwards.
func (i instance) do(function string, args []uint64) string {
	f := i.ExportedFunction(function)
	out, err := f.Call(context.Background(), args...)
	for n := range out {
		if t := f.Definition().ResultTypes()[n]; t == api.ValueTypeI32 || t == api.ValueTypeF32 {
			out[n] = uint64(uint32(out[n])) // the upper half means nothing
		}
	}
	seen := fmt.Sprint(out, " ", trap(err))
	if len(i.ExportedMemoryDefinitions()) > 0 {
		m := i.Memory()
		b, _ := m.Read(0, m.Size())
		seen += fmt.Sprintf(" memory %d %x", m.Size(), sha256.Sum256(b))
	}
	return seen
}

// trap is the first line of an error: the trace behind it names functions by
// their numbers when they have no names.
func trap(err error) string {
	if err == nil {
		return "returned"
	}
	line, _, _ := strings.Cut(err.Error(), "\n")
	return line
}
