// Package outbound follows the HTTP requests that loads and routes send to origins. It passes the
// outcome of each to a Recorder, and remembers which were open when a load timed out.
//
// A request is known only by its method and origin, because the rest may hold keys or credentials.
package outbound

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cocache/cocache/internal/lazyctx"
	"github.com/cocache/cocache/runtime/diagnosis/cause"
)

const (
	// maxListed limits the requests that a timeout names.
	maxListed = 4
	// deadlineSlack is how much earlier than a context's deadline another timer for it may fire.
	deadlineSlack = 10 * time.Millisecond
)

// Outcome is the status of a response, or one of the constants.
type Outcome int

// The outcomes of requests without a complete response.
const (
	Failed   Outcome = -1 - iota // the connection failed or broke
	TimedOut                     // a time limit ended the request
	Canceled                     // the loader or the client stopped waiting
)

// String describes the outcome of a request that has failed.
func (o Outcome) String() string {
	switch o {
	case Failed:
		return "no response"
	case TimedOut, Canceled:
		return "no response in time"
	}
	return fmt.Sprint("status ", int(o))
}

// Recorder counts the requests of one namespace.
type Recorder interface {
	Request(origin string, outcome Outcome, took time.Duration)
}

// Call is one call of a loader, or one request that a route passes on. It is safe for concurrent use.
type Call struct {
	recorder Recorder
	ctx      context.Context // of the whole call

	mu   sync.Mutex
	open []*Request // guarded by mu; oldest first, including those that a deadline has ended

	failedOrigin string    // guarded by mu; see Blame
	failure      Outcome   // guarded by mu
	failedAt     time.Time // guarded by mu
	last         Response  // guarded by mu
}

// Blame marks the error of a call with its last request that got no response or an error status. A loader that has
// gone on with a successful request has coped with that.
func (c *Call) Blame(err error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.failedOrigin == "" {
		return err
	}
	return cause.Mark(err, cause.OriginError.With(c.failedOrigin+" "+c.failure.String()))
}

type callKey struct{}

// Track returns a context whose requests belong to a new Call. recorder may be nil.
func Track(ctx context.Context, recorder Recorder) (context.Context, *Call) {
	c := &Call{recorder: recorder, ctx: ctx}
	return lazyctx.WithValue(ctx, callKey{}, c), c
}

// Request is a request of a Call.
type Request struct {
	call           *Call
	method, origin string
	began          time.Time
	took           time.Duration // guarded by call.mu; set if a deadline has ended it
}

// Begin notes that a request is being sent. It returns nil if ctx has no Call.
func Begin(ctx context.Context, method, origin string) *Request {
	c, ok := ctx.Value(callKey{}).(*Call)
	if !ok {
		return nil
	}
	r := &Request{call: c, method: method, origin: origin, began: time.Now()}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.open = append(c.open, r)
	return r
}

// End records the request, which was made under ctx. err is nil if its response has arrived. r may be nil.
func (r *Request) End(ctx context.Context, status int, err error) {
	if r == nil {
		return
	}
	c := r.call
	took := time.Since(r.began)
	overdue := err != nil && (IsDue(ctx) || IsDue(c.ctx))
	var network interface{ Timeout() bool }
	outcome := Failed
	switch {
	case err == nil:
		outcome = Outcome(status)
	case overdue, errors.As(err, &network) && network.Timeout():
		outcome = TimedOut
	case ctx.Err() != nil:
		outcome = Canceled
	}
	if c.recorder != nil {
		c.recorder.Request(r.origin, outcome, took)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if outcome == Failed || outcome == TimedOut || outcome >= 400 && outcome != 404 { // loaders expect a 404
		c.failedOrigin, c.failure = r.origin, outcome
		c.failedAt = r.began.Add(took)
	} else if outcome != Canceled && !r.began.Before(c.failedAt) {
		c.failedOrigin = ""
	}
	if overdue {
		r.took = took
	} else if i := slices.Index(c.open, r); i >= 0 {
		c.open = slices.Delete(c.open, i, i+1)
	}
}

// IsDue reports whether the time of ctx is up. Whoever notices that first may have canceled it.
func IsDue(ctx context.Context) bool {
	deadline, ok := ctx.Deadline()
	return ok && time.Until(deadline) < deadlineSlack || errors.Is(context.Cause(ctx), context.DeadlineExceeded)
}

// Annotate attaches the open requests to the error of a call that has timed out. The error's text
// stays the same, because readers get it. See Note.
func (c *Call) Annotate(err error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.open) == 0 {
		return err
	}
	var list []string
	for _, r := range c.open[:min(len(c.open), maxListed)] {
		took := r.took
		if took == 0 {
			took = time.Since(r.began)
		}
		list = append(list, fmt.Sprintf("%.16s %s for %s", r.method, r.origin, took.Round(time.Millisecond)))
	}
	if more := len(c.open) - len(list); more > 0 {
		list = append(list, fmt.Sprintf("and %d more", more))
	}
	return &annotated{err, "; open requests: " + strings.Join(list, ", ")}
}

type annotated struct {
	error
	note string
}

func (a *annotated) Unwrap() error { return a.error }

// Note returns the text to append to err for those who may know the namespace's origins, or "".
func Note(err error) string {
	if a, ok := errors.AsType[*annotated](err); ok {
		return a.note
	}
	return ""
}

// KeepNote returns replacement with the Note of original.
func KeepNote(original, replacement error) error {
	if note := Note(original); note != "" {
		return &annotated{replacement, note}
	}
	return replacement
}
