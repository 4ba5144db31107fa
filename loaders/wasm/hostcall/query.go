package hostcall

import (
	"errors"
	"fmt"

	"github.com/tetratelabs/wazero/api"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/sdk/abi"
)

// maxSQL bounds the text of a query in bytes, because the host copies it.
const maxSQL = 1 << 20

// hostQuery runs a SQL query and returns a handle for its result. A failed query has a result too,
// so that the guest gets the SQLSTATE and the message.
func hostQuery(c *Call, mem api.Memory, a []uint32) int32 {
	if a[3] > maxSQL {
		return c.refusal("query", errStatementSize)
	}
	if c.handles.full() {
		return c.refusal("query", errTooManyHandles)
	}
	database, databaseOK := readText(mem, a[0], min(a[1], maxName+1))
	sql, sqlOK := readText(mem, a[2], a[3])
	params, paramsOK := mem.Read(a[4], a[5]) // not copied: the guest waits for the result
	if !databaseOK || !sqlOK || !paramsOK {
		return abi.ErrBadArgument
	}
	if c.queries == nil {
		c.queries = c.capabilities().BeginQueries(c.resources)
	}
	c.startWaiting("a query")
	result, err := c.requests().Query(c.waiting(), c.queries, capability.Query{Database: database, SQL: sql, Params: params})
	c.stopWaiting()
	reserved := int64(len(result))
	if err != nil {
		failure, ok := errors.AsType[*loader.Error](err)
		if !ok || c.Err() != nil {
			return c.refusal("query", err)
		}
		c.noteLimit(failure)
		result, reserved = encodeFailure(failure), 0
	}
	return c.addHandle(&handle{done: alreadyDone, rest: result, reserved: reserved})
}

func encodeFailure(e *loader.Error) []byte {
	kind, text := abi.ValueError, e.Code+" "+e.Message
	if e.Kind == loader.Retry {
		kind = abi.ValueRetry
	}
	if e.Limit != "" {
		text += fmt.Sprintf(" (%s = %s)", e.Limit, e.Value)
	}
	return abi.AppendValue(nil, kind, text)
}
