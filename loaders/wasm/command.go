package wasm

import (
	"errors"
	"fmt"

	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/sys"

	"github.com/cocache/cocache/loaders/wasm/hostcall"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/sdk/abi"
)

// commandEntry is the export that runs a WASI command. It can run once per instance.
const commandEntry = "_start"

// Exit codes with a meaning, from sysexits.h. Language runtimes use 1, 2 and 101
// for crashes, which must not be cached as "not found".
const (
	exitNotFound = 66 // EX_NOINPUT
	exitRetry    = 75 // EX_TEMPFAIL
)

// command runs a WASI command as a loader: the key is its standard input and the
// value is its standard output.
type command struct{ start api.Function }

func (m *command) bind(mod api.Module) { m.start = mod.ExportedFunction(commandEntry) }

func (m *command) call(c *call, _ api.Memory, _ abi.Kind, reqs []loader.Request) ([]loader.Outcome, error) {
	streams := &hostcall.Streams{Stdin: reqs[0].Key, Stdout: []byte{}, MaxStdout: c.spec.MaxOutput}
	c.Redirect(streams)
	_, err := m.start.Call(c)
	exit, exited := errors.AsType[*sys.ExitError](err)
	_, limited := errors.AsType[*loader.Error](err)
	var out loader.Outcome
	switch {
	case err == nil || exited && exit.ExitCode() == 0:
		out.Result = loader.Result{Status: loader.Value, Value: streams.Stdout}
	case exited && exit.ExitCode() == exitNotFound:
		out.Result = loader.Result{Status: loader.Absent}
	case exited && exit.ExitCode() == exitRetry:
		out.Err = commandError(loader.Retry, "the command asked for a retry", streams.Stderr)
	case limited || c.memory.refused:
		return nil, err
	case exited:
		out.Err = commandError(loader.Failed, fmt.Sprintf("the command exited with code %d", exit.ExitCode()), streams.Stderr)
	default:
		return nil, commandError(loader.Failed, trapLine(err.Error()), streams.Stderr)
	}
	return []loader.Outcome{out}, nil
}

func commandError(kind loader.Kind, message string, stderr []byte) error {
	if text := loader.Clean(string(stderr)); text != "" {
		message += ": " + text
	}
	return &loader.Error{Kind: kind, Message: loader.Clean(message)}
}
