package guest

// This file logs the mistakes that only the engine sees, and that need not fail a call. The host logs
// the requests, queries and reads that fail.

import (
	"log/slog"
	"slices"

	"github.com/dop251/goja"

	"github.com/cocache/cocache/loaders/internal/resultoption"
	"github.com/cocache/cocache/loaders/js/encode"
	"github.com/cocache/cocache/runtime/loader"
)

const (
	maxWarnings   = 16   // of one call, apart from its unhandled rejection
	maxRejections = 1024 // that one runtime tracks at a time
)

// Warn logs a warning once per call.
func (c *callState) Warn(text string) {
	if text = loader.Clean(text); len(c.warned) < maxWarnings && !slices.Contains(c.warned, text) {
		c.warned = append(c.warned, text)
		c.host.Log(c.ctx, slog.LevelWarn, text)
	}
}

func (r *run) warnOfUnknown(function string, options *goja.Object, known []string) {
	var names []string
	_ = r.rt.Try(func() { names = options.Keys() }) // a proxy that throws here may still have valid options
	for _, name := range names {
		if len(r.warned) < maxWarnings && !slices.Contains(known, name) {
			r.Warn(resultoption.Unknown(function, name, known))
		}
	}
}

// warnOfUnused logs what a successful call leaves behind. It returns err, the call's failure.
func (c *callState) warnOfUnused(err error) error {
	if err == nil && !c.waitsUntil && c.pending > len(c.timers)+c.unneeded {
		c.Warn("the call has ended with a request, query or read pending, which is canceled; if the result needs it, await it")
	}
	if err == nil && c.madeAnswer && !c.usedAnswer {
		c.Warn("the result of ctx.value, ctx.bytes, ctx.absent or ctx.retry is ignored, because the call has returned something else; to use it, return it unchanged")
	}
	return err
}

// rejection is a rejected promise without a handler. The runtime lists them, because with pooled state one call may
// handle another's.
type rejection struct {
	promise *goja.Promise
	call    *callState
}

func (r *run) trackRejection(p *goja.Promise, operation goja.PromiseRejectionOperation) {
	if operation == goja.PromiseRejectionHandle {
		r.forgetRejection(p)
	} else if len(r.rejections) < maxRejections {
		r.rejections = append(r.rejections, rejection{p, r.callState})
	}
}

func (r *run) forgetRejection(p *goja.Promise) {
	r.rejections = slices.DeleteFunc(r.rejections, func(other rejection) bool { return other.promise == p })
	if r.holder.rejected == p {
		r.holder.rejected = nil
	}
}

// describeRejection notes the lock holder's first unhandled rejection, and reports whether it has run script code
// for that. It precedes each wait, because a call that times out cannot use the runtime any more.
func (r *run) describeRejection() bool {
	c := r.holder
	i := slices.IndexFunc(r.rejections, func(other rejection) bool { return other.call == c })
	if i < 0 {
		c.rejected = nil
	}
	if i < 0 || r.rejections[i].promise == c.rejected || c.ctx.Err() != nil {
		return false
	}
	c.rejected = r.rejections[i].promise
	reason := c.rejected.Result()
	c.rejectedWith = encode.Describe(reason) // in case a getter throws
	_ = r.guarded(func() error {
		c.rejectedWith = r.message(reason)
		return nil
	})
	return true
}

// logRejection ends a call's part in the rejections. A call that ends without the lock retires its runtime.
func (r *run) logRejection(c *callState) {
	if c.locked {
		r.describeRejection()
		r.rejections = slices.DeleteFunc(r.rejections, func(other rejection) bool { return other.call == c })
	}
	if c.rejected != nil {
		c.host.Log(c.ctx, slog.LevelWarn, loader.Clean("unhandled rejection: "+c.rejectedWith))
	}
}
