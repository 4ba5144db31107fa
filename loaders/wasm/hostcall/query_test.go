package hostcall

import (
	"testing"

	"github.com/tetratelabs/wazero/api"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/sdk/abi"
)

func TestQueryArguments(t *testing.T) {
	mod, query, call := guest(t), offered(t, abi.HostModule, "query"), begin(t, capability.Set{})
	run := func(args ...uint64) int32 {
		query.body.Call(call, mod, args)
		return api.DecodeI32(args[0])
	}
	const end = 1 << 16 // of the guest's memory
	for name, got := range map[string]int32{
		"database":   run(end, 1, 0, 0, 0, 0),
		"SQL":        run(0, 0, end, 1, 0, 0),
		"parameters": run(0, 0, 0, 0, 1, 1<<32-1),
	} {
		if got != abi.ErrBadArgument {
			t.Errorf("%s outside of memory: result %d", name, got)
		}
	}
	if got := run(0, 0, 0, maxSQL+1, 0, 0); got != abi.ErrLimit {
		t.Errorf("SQL over the limit: result %d", got)
	}
	for i := range maxHandles + 1 {
		if got := run(0, 0, 0, 0, 0, 0); (got == abi.ErrLimit) != (i == maxHandles) {
			t.Fatalf("query %d without closing a handle: result %d", i, got)
		}
	}
}
