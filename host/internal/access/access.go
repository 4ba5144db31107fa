// Package access is the one path from a request to a namespace. Every listener takes its four
// steps, in this order:
//
//  1. [Request.Authenticate] finds the client's token.
//  2. [Request.Authorize] checks the scope that the operation needs.
//  3. [Request.Acquire] finds the namespace, and keeps it open until [Request.Release].
//  4. [Request.TakeKeys] applies the namespace's rate limit.
//
// Two rules keep tenants apart:
//
//   - A namespace is looked up only for a token that may see it. Another tenant's namespace and a
//     missing one therefore get the same answer in the same time, and a lookup may do work.
//   - A step fails unless Authenticate has succeeded, so a listener that skips it denies access.
package access

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cocache/cocache/host/problem"
	"github.com/cocache/cocache/host/tenant"
)

// Directory finds namespaces, which a listener knows as values of type N.
type Directory[N any] interface {
	Namespace(name string) (N, bool)
}

// Acquirer is implemented by a Directory whose namespaces can close.
type Acquirer[N any] interface {
	// Acquire returns a namespace that stays open until its handle is released.
	Acquire(ctx context.Context, name string) (N, Handle, bool)
}

// Handle keeps a namespace open. Release must be called once.
type Handle interface{ Release() }

// maxReusedHolds is the largest map of namespaces that a Request keeps for reuse.
const maxReusedHolds = 8

// Request is the progress of one HTTP request, or of pipelined commands that arrived together.
// The zero Request is ready, and can be used again after Release. It is not safe for concurrent use.
type Request[N any] struct {
	// Operator applies the rule of the admin API: a token that lists no namespaces sees all of them.
	Operator bool

	token  *tenant.Token
	waited time.Duration // for rate limits

	// Most requests use one namespace, which then needs no allocation.
	first  hold[N]
	others map[string]hold[N]
}

// hold is an acquired namespace.
type hold[N any] struct {
	name      string // empty in the zero hold
	namespace N
	handle    Handle // nil if the directory is not an Acquirer
}

// Authenticate finds the token with the given digest, which is zero if the client sent none.
// It may be called again, to check that the token is still valid.
func (r *Request[N]) Authenticate(tokens *tenant.Access, digest tenant.Digest) *problem.Problem {
	if r.token = nil; tokens.Open() || digest != (tenant.Digest{}) {
		r.token = tokens.Identify(digest)
	}
	if r.token == nil {
		return problem.Unauthorized()
	}
	return nil
}

// Token returns the authenticated token, or nil.
func (r *Request[N]) Token() *tenant.Token { return r.token }

// Authorize checks that the token has a scope.
func (r *Request[N]) Authorize(scope tenant.Scope) *problem.Problem {
	switch {
	case r.token == nil:
		return problem.Unauthorized()
	case !r.token.May(scope):
		return problem.Forbidden(string(scope))
	}
	return nil
}

// SeesAll reports whether the token may see every namespace.
func (r *Request[N]) SeesAll() bool {
	return r.token != nil && (r.Operator && len(r.token.Namespaces) == 0 || slices.Contains(r.token.Namespaces, tenant.All))
}

// Sees reports whether the token may see a namespace of that name.
func (r *Request[N]) Sees(name string) bool {
	return r.SeesAll() || r.token != nil && r.token.Sees(name)
}

// Acquire returns a namespace that the token may see. Until Release, it returns the same
// version for the same name.
func (r *Request[N]) Acquire(ctx context.Context, from Directory[N], name string) (none N, _ *problem.Problem) {
	if name == "" || !r.Sees(name) {
		return none, problem.NoNamespace()
	}
	if r.first.name == name {
		return r.first.namespace, nil
	}
	h, found := r.others[name]
	if found {
		return h.namespace, nil
	}
	if acquirer, ok := from.(Acquirer[N]); ok {
		h.namespace, h.handle, found = acquirer.Acquire(ctx, name)
	} else {
		h.namespace, found = from.Namespace(name)
	}
	if !found {
		return none, problem.NoNamespace()
	}
	switch h.name = name; {
	case r.first.name == "":
		r.first = h
	case r.others == nil:
		r.others = map[string]hold[N]{name: h}
	default:
		r.others[name] = h
	}
	return h.namespace, nil
}

// TakeKeys counts keys against a namespace's rate limit. It delays a refusal, so that a client
// that retries at once leaves the processors to others. The delays of one Request add up to at
// most tenant.LongestTurn.
func (r *Request[N]) TakeKeys(limit *tenant.Quota, keys int) error {
	err := limit.Take(keys)
	if limited, ok := errors.AsType[*tenant.LimitedError](err); ok {
		delay := min(limited.Turn, tenant.LongestTurn-r.waited)
		r.waited += delay
		time.Sleep(delay)
	}
	return err
}

// Release releases every acquired namespace and forgets the token.
func (r *Request[N]) Release() {
	r.first.release()
	r.token, r.waited, r.first = nil, 0, hold[N]{}
	if len(r.others) == 0 {
		return
	}
	for _, h := range r.others {
		h.release()
	}
	if len(r.others) > maxReusedHolds {
		r.others = nil
	}
	clear(r.others)
}

func (h hold[N]) release() {
	if h.handle != nil {
		h.handle.Release()
	}
}
