// Package place connects a protocol to the place that its connection has in a listener. A full
// listener closes a connection that nobody claims, and accounts limit those that are claimed.
package place

import (
	"context"
	"crypto/tls"
	"net"

	"github.com/cocache/cocache/loaders/loadmem"
)

// Place is implemented by the connections of a listen.Listener.
type Place interface {
	// AwaitClaim says that the connection is new, and has only a moment to be claimed. Without this
	// call or a claim, it keeps its place.
	AwaitClaim()
	// Claim keeps the place until the matching Unclaim. Calls nest.
	Claim()
	Unclaim()
	// Leave says that the connection only waits for its client to close it.
	Leave()
	// Acknowledged returns the bytes that the client has acknowledged, or 0 if that is unknown.
	Acknowledged() int64
	// Unacknowledged returns the written bytes that it has yet to acknowledge, or 0 if that is unknown.
	Unacknowledged() int64
	// LimitBuffering keeps the kernel from copying megabytes that the client has not asked for.
	LimitBuffering()
	// UnlimitBuffering undoes that. The caller must count the kernel's buffer.
	UnlimitBuffering()
	// SlowDown delays the next large reads, after a request was refused for lack of memory.
	SlowDown()
	// AnonymousShare returns the share of the memory for what has neither a token nor a route.
	AnonymousShare() loadmem.Share
}

type key struct{}

// With returns a context that has the Place of a connection, if that has one.
func With(ctx context.Context, c net.Conn) context.Context {
	if encrypted, ok := c.(*tls.Conn); ok {
		c = encrypted.NetConn()
	}
	return context.WithValue(ctx, key{}, c)
}

// Of returns the Place in a context. If there is none, the result does nothing.
func Of(ctx context.Context) Place {
	if p, ok := ctx.Value(key{}).(Place); ok {
		return p
	}
	return none{}
}

type none struct{}

func (none) AwaitClaim()                   {}
func (none) Claim()                        {}
func (none) Unclaim()                      {}
func (none) Leave()                        {}
func (none) Acknowledged() int64           { return 0 }
func (none) Unacknowledged() int64         { return 0 }
func (none) LimitBuffering()               {}
func (none) UnlimitBuffering()             {}
func (none) SlowDown()                     {}
func (none) AnonymousShare() loadmem.Share { return loadmem.Share{} }
