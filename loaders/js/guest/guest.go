// Package guest runs the calls of a script.
//
// It compiles scripts, gives each call a fresh or a pooled runtime, and turns
// whatever the script returns or throws into outcomes. It asks its host for
// everything that is outside the script, and knows neither configuration nor
// limits of time but for the context that ends a call; so it runs the same in
// this process and in a worker.
//
// What it cannot do: bound memory, or end a single call into the engine's own
// code (a regular expression, 'x'.repeat(2**30)), which returns when it is
// done. Whoever runs scripts that are not trusted runs them in a process that
// can be killed.
package guest

import (
	"context"
	"log/slog"
	"time"

	"github.com/dop251/goja"
	"github.com/dop251/goja/parser"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/js/internal/encode"
	"github.com/cocache/cocache/loaders/js/internal/web"
	"github.com/cocache/cocache/runtime/loader"
)

// maxCalls is how deep calls may be nested. Calls that pass through the
// engine's own functions use the goroutine's stack, and unwinding them takes
// time that grows with the square of the depth and cannot be interrupted.
const maxCalls = 2048

// Host answers what a script asks for. Fetch and Get are called from several
// goroutines at once and must return soon after ctx ends; they get the context
// of the call, values included. The lines for Log are clean.
type Host interface {
	Fetch(ctx context.Context, r capability.FetchRequest) (capability.FetchResponse, error)
	Get(ctx context.Context, namespace, key string) (v capability.Read, found bool, err error)
	Log(ctx context.Context, level slog.Level, line string)
}

// Script is a compiled script with what is the same in all its calls.
type Script struct {
	Program   *Program
	Namespace string
	// Codec encodes what the script returns: "json", "string", "msgpack", "raw".
	Codec             string
	Settings, Secrets map[string]string
	// UnreadableSecrets is that of capability.Set.
	UnreadableSecrets map[string]string
	// MaxOutput bounds each value; 0 leaves it unbounded.
	MaxOutput int64
	// Pooled keeps module state between calls. If it is nil, each call starts fresh.
	Pooled *PooledState
}

// Call is what one call is about.
type Call struct {
	// Deadline is told to the script; the context of Run enforces it.
	Deadline time.Time
	// Batch calls loadAll with all keys, else load is called with the only one.
	Batch bool
	// Derive calls the default export instead, with the JSON value that the only key
	// is; it returns another key.
	Derive   bool
	Requests []loader.Request
	// Headers are those that a route passes on, by lowercase name.
	Headers map[string]string
	// URL is that of a fetch handler's request, whose response the caller then has to judge. It may be empty.
	URL string
	// Listed and ListIsKnown are those of caller.Request.
	Listed      string
	ListIsKnown bool
	// Fresh gives the call a runtime of its own, even if the script has pooled state.
	Fresh bool
	// Generation selects pooled state. Calls with different numbers never share a runtime.
	Generation uint64
}

// Exports is what a script offers.
type Exports struct {
	LoadAll bool
	// Bytes: keys are given as bytes.
	Bytes bool
	// Handler reports that the script has a fetch handler instead of load.
	Handler bool
	// Uncalled lists the exports that Cloudflare Workers would call, and cocache does not. It may be empty.
	Uncalled string
}

// Inspect runs the script's top level and reports what it exports. It fails
// when there is no load, or no default export for a call that is to derive.
func (s *Script) Inspect(ctx context.Context, h Host, c Call) (e Exports, err error) {
	err = s.within(ctx, h, c, func(r *run, entry entry) error {
		e = Exports{LoadAll: entry.loadAll != nil, Bytes: entry.bytes, Handler: entry.handler, Uncalled: r.uncalledExports(entry)}
		return nil
	})
	return e, err
}

// Run runs one call and answers one outcome per request. What the script did
// wrong is a *loader.Error, in an outcome or, when it fails all, as the error;
// once ctx has ended the error is ctx's. Nothing of the call goes on when Run
// has returned.
func (s *Script) Run(ctx context.Context, h Host, c Call) (out []loader.Outcome, err error) {
	err = s.within(ctx, h, c, func(r *run, entry entry) (err error) {
		if c.Batch {
			out, err = r.loadAll(entry)
			if err = r.checkUnused(err); err != nil {
				return r.settle(r.holder, err)
			}
			return r.settleBatch(r.holder, out)
		}
		load := r.load
		if c.Derive {
			load = r.derive
		}
		o, err := load(entry, c.Requests[0])
		out = []loader.Outcome{o}
		return r.settle(r.holder, r.checkUnused(err))
	})
	return out, err
}

// within runs f in a runtime whose top level has run, until ctx ends, and waits for
// the operations that the call started.
func (s *Script) within(ctx context.Context, h Host, call Call, f func(*run, entry) error) (err error) {
	if call.Fresh {
		s = new(*s)
		s.Pooled = nil
	}
	c := &callState{host: h, call: call, done: make(chan func() error)}
	c.activity.threshold = s.busyAfter(call)
	var cancel context.CancelFunc
	c.ctx, cancel = context.WithCancel(ctx)
	defer c.wg.Wait()
	defer cancel()
	r := s.runtime(call.Generation)
	for r.lock(c) != nil {
		if err := ctx.Err(); err != nil {
			return err
		}
		r = s.runtime(call.Generation) // the last one broke before this call began
	}
	defer r.leave(c)
	defer cancel() // before the next turn, which must not start operations for this call
	defer context.AfterFunc(c.ctx, func() { r.interrupt(c) })()
	defer r.recovered(ctx, &err)
	defer r.logRejection(c)
	if r.exports.load == nil {
		if r.exports, err = r.enter(); err != nil || c.refusal != nil {
			r.markBroken()
			return r.settle(c, err)
		}
	}
	c.firstFrame.stores = r.topLevelStores
	return f(r, r.exports)
}

// recovered makes a failure of the engine the script's: it is the script that
// reached it, and the runtime it happened in is never used again.
func (r *run) recovered(ctx context.Context, err *error) {
	switch x := recover().(type) {
	case nil:
	case unwind:
		*err = x.err
	default:
		r.markBroken()
		if *err = ctx.Err(); *err == nil {
			*err = loader.Failf("the script crashed the JavaScript engine: %s", panicText(x))
		}
	}
}

// panicText reads only what runs no script code.
func panicText(x any) string {
	switch x := x.(type) {
	case interface{ RuntimeError() }:
		return x.(error).Error()
	case string:
		return x
	}
	return "unknown reason"
}

// run is a runtime, which serves one call or, with pooled state, many. Only the
// goroutine that holds its lock may use it.
type run struct {
	// callState is the call on whose behalf script code is running. It changes whenever
	// the script awaits, so a goroutine must capture it before it starts.
	*callState
	scheduler

	script *Script
	rt     *goja.Runtime
	// builtin is the engine's own global object, which scripts do not get.
	builtin  *goja.Object
	vs       *encode.Values
	realm    *web.Realm
	exports  entry
	module   *goja.Object // nil until the top level starts
	topLevel goja.Value   // its result, a promise if it awaits

	lastTimerID    int64
	asyncContext   *asyncContext // nil until the script sets a store
	topLevelStores goja.Value
	rejections     []rejection // oldest first
	refusedCalls   int         // those with a refusal that have not failed by themselves
	lastGap        string      // the message of the last missing feature that the script has met

	trampoline goja.Callable // calls tried; reused because creating a function is expensive
	tried      func() error

	answerProto *goja.Object
	freeze      goja.Callable
	mapForEach  goja.Callable // nil while the script cannot have a Map
	context     *goja.Object
}

func newRun(s *Script) *run {
	return &run{script: s, rt: goja.New(), scheduler: scheduler{turn: make(chan struct{}, 1)}}
}

// furnish makes what the script finds. It takes the built-in functions that are
// needed later, before a script can replace them.
func (r *run) furnish() {
	r.rt.SetMaxCallStackSize(maxCalls)
	r.rt.SetPromiseRejectionTracker(r.trackRejection)
	r.rt.SetParserOptions(parser.WithDisableSourceMaps) // of eval and new Function
	r.answerProto, r.builtin = r.rt.NewObject(), r.rt.GlobalObject()
	r.freeze, _ = goja.AssertFunction(r.builtin.Get("Object").ToObject(r.rt).Get("freeze"))
	r.vs = encode.New(r.rt, r.script.MaxOutput, r.stopIfEnded)
	r.realm = web.NewRealm(r.rt, r.script.Program.platform, r.vs, r.global, webHost{r})
	r.context = r.rt.NewDynamicObject(&scriptContext{run: r})
}

// global is the part of the global object that belongs to the call.
func (r *run) global(name string, builtin goja.Value) goja.Value {
	switch name {
	case "console":
		return r.newConsole()
	case "setTimeout":
		return r.rt.ToValue(r.setTimeout)
	case "setInterval":
		return r.rt.ToValue(r.setInterval)
	case "clearTimeout", "clearInterval":
		return r.rt.ToValue(r.clearTimer)
	case "Map":
		r.mapForEach, _ = goja.AssertFunction(builtin.ToObject(r.rt).Get("prototype").ToObject(r.rt).Get("forEach"))
	}
	return builtin
}
