//go:build wasip1

package wasm

import (
	"time"

	"github.com/cocache/cocache/sdk/abi"
)

// Context holds information about the current load.
type Context struct {
	background      bool
	deadline        time.Time
	previousVersion uint64
}

func newContext(r *abi.Request) Context {
	return Context{background: r.Background, deadline: time.Now().Add(time.Duration(r.BudgetMS) * time.Millisecond)}
}

// of is the context of one key.
func (c Context) of(k abi.Key) *Context {
	c.previousVersion = k.Previous
	return &c
}

// Background is true for a refresh that no reader waits for.
func (c *Context) Background() bool { return c.background }

// Deadline is the earliest time at which the host ends the call. Waiting for the CPU postpones that end.
func (c *Context) Deadline() time.Time { return c.deadline }

// PreviousVersion is the version of the value that is being replaced, 0 when it
// is not known. In a BatchHandler it is always 0.
func (c *Context) PreviousVersion() uint64 { return c.previousVersion }
