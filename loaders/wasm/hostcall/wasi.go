package hostcall

import (
	"time"

	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/sys"
)

const wasiModule = "wasi_snapshot_preview1"

// Error numbers of WASI preview 1.
const (
	errnoSuccess = 0
	errnoAgain   = 6
	errnoBadf    = 8
	errnoFault   = 21
	errnoInval   = 28
	errnoNosys   = 52
	errnoNotsock = 57
	errnoSpipe   = 70
)

// wasiFunctions are the functions of WASI preview 1 that can succeed: clocks,
// random numbers, environment variables and the standard streams. The engine's
// implementation is not used, because its sleep does not end with the call.
func wasiFunctions() []function {
	fn := func(name string, params int, f func(c *Call, mem api.Memory, a []uint32) int32) function {
		return function{wasiModule, name, types(params), types(1), i32s(f)}
	}
	return []function{
		fn("args_get", 2, argsGet),
		fn("args_sizes_get", 2, argsSizes),
		fn("environ_get", 2, environGet),
		fn("environ_sizes_get", 2, environSizes),
		{wasiModule, "sched_yield", nil, types(1), schedYield},
		fn("random_get", 2, wasiRandom),
		fn("clock_res_get", 2, clockRes),
		{wasiModule, "clock_time_get", []api.ValueType{i32, i64, i32}, types(1), clockTime},
		fn("poll_oneoff", 4, pollOneoff),
		fn("fd_write", 4, fdWrite),
		fn("fd_read", 4, fdRead),
		fn("fd_close", 1, fdClose),
		fn("fd_fdstat_get", 2, fdstatGet),
		fn("fd_fdstat_set_flags", 2, fdClose),
		fn("fd_filestat_get", 2, filestatGet),
		{wasiModule, "proc_exit", types(1), nil, procExit},
	}
}

func schedYield(_ *Call, _ api.Memory, stack []uint64) { stack[0] = errnoSuccess }

func procExit(_ *Call, _ api.Memory, stack []uint64) { panic(sys.NewExitError(uint32(stack[0]))) }

func errnoOf(ok bool) int32 {
	if !ok {
		return errnoFault
	}
	return errnoSuccess
}

func wasiRandom(c *Call, mem api.Memory, a []uint32) int32 {
	return errnoOf(fillRandom(c, mem, a[0], a[1]))
}

// The clocks there are.
const (
	clockRealtime  = 0
	clockMonotonic = 1
)

// now reads a clock in nanoseconds.
func (c *Call) now(clock uint32) (ns int64, ok bool) {
	switch clock {
	case clockRealtime:
		return time.Now().UnixNano(), true
	case clockMonotonic:
		return int64(time.Since(c.host.epoch)), true
	}
	return 0, false
}

func clockTime(c *Call, mem api.Memory, stack []uint64) {
	ns, ok := c.now(uint32(stack[0]))
	if !ok {
		stack[0] = errnoInval
		return
	}
	stack[0] = api.EncodeI32(errnoOf(mem.WriteUint64Le(uint32(stack[2]), uint64(ns))))
}

func clockRes(c *Call, mem api.Memory, a []uint32) int32 {
	if _, ok := c.now(a[0]); !ok {
		return errnoInval
	}
	return errnoOf(mem.WriteUint64Le(a[1], 1))
}
