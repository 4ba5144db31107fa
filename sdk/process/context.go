package process

import (
	"context"

	"google.golang.org/grpc/metadata"
)

// Context holds information about the current load. It ends when
// nobody waits for the answer any more, at the latest at its Deadline: pass it
// on to what the handler calls.
type Context struct {
	context.Context
	config     *Config
	previous   uint64
	background bool
}

// PreviousVersion is the version of the value that is being replaced, 0 when it is
// not known. In a BatchHandler it is always 0.
func (c *Context) PreviousVersion() uint64 { return c.previous }

// Background is true for a refresh that no reader waits for.
func (c *Context) Background() bool { return c.background }

// Setting returns a value from loader.settings.
func (c *Context) Setting(name string) (string, bool) {
	s, ok := c.config.Settings[name]
	return s, ok
}

// Secret returns a value from loader.secrets.
func (c *Context) Secret(name string) (string, bool) {
	s, ok := c.config.Secrets[name]
	return s, ok
}

// Traceparent is the W3C header of the trace that the call belongs to; empty
// without one.
func (c *Context) Traceparent() string { return c.told("traceparent") }

// Tracestate is the W3C header that goes with Traceparent; often empty.
func (c *Context) Tracestate() string { return c.told("tracestate") }

func (c *Context) told(name string) string {
	if values := metadata.ValueFromIncomingContext(c, name); len(values) > 0 {
		return values[0]
	}
	return ""
}
