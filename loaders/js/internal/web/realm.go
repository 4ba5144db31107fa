package web

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/dlclark/regexp2/v2"
	"github.com/dop251/goja"

	"github.com/cocache/cocache/loaders/capability"
)

// Host connects a Realm to the call that is running.
type Host interface {
	// Fetch starts a request and returns a promise of respond's result. On failure,
	// failed may amend the TypeError that rejects the promise. Both functions run
	// on the runtime's goroutine. Calling cancel is optional.
	Fetch(req capability.FetchRequest, respond func(capability.FetchResponse) goja.Value, failed func(*goja.Object, error)) (promise goja.Value, cancel context.CancelFunc)
	// Uncaught reports an exception from a callback that has no caller to catch it.
	Uncaught(thrown goja.Value)
}

// goroutineOwner is a Host that ties goroutines to the running call. Go cancels f's context
// when the call ends, and waits for f. measure charges f's CPU time to the call until stop is called.
type goroutineOwner interface {
	Go(f func(ctx context.Context, measure func() (stop func())))
}

// unowned is the goroutineOwner of a runtime that has no calls.
type unowned struct{}

func (unowned) Go(f func(context.Context, func() func())) {
	go f(context.Background(), func() func() { return func() {} })
}

// Realm holds the parts that are installed in one runtime. Its methods must be
// called on the runtime's goroutine, and they throw script exceptions by
// panicking, as native functions do.
type Realm struct {
	natives
	platform *Platform
	// builtin is the engine's global object, which scripts cannot reach.
	builtin *goja.Object
	host    Host // may be nil
	created time.Time

	exports, prototypes map[string]*goja.Object // by part

	classes         [classCount]*installedClass
	instance        *instanceScript
	readsPrototypes goja.Value
	requestURL      parsedURL // of the last IncomingRequest
	unopened        unopenedStreams

	subjects subjectCache
	streak   streak
	probes   map[*regexp2.Regexp]*regexp2.Regexp // by sticky pattern
}

// require returns the exports of a part, installing it if necessary.
func (r *Realm) require(name string) *goja.Object {
	if exports, ok := r.exports[name]; ok {
		return exports
	}
	p, ok := r.platform.byName[name]
	if !ok {
		panic(r.rt.NewTypeError("unknown platform module %q", name))
	}
	var natives members
	if p.natives != nil {
		natives = p.natives(r)
	}
	exports := r.newObject(natives)
	if program := p.program(); program != nil {
		exports = r.runModule(program, exports)
	}
	if r.exports == nil {
		r.exports = map[string]*goja.Object{}
	}
	r.exports[name] = exports
	if p.installed != nil {
		p.installed(r)
	}
	return exports
}

func (r *Realm) runModule(program *goja.Program, native *goja.Object) *goja.Object {
	wrapper, err := r.rt.RunProgram(program)
	if err != nil {
		r.throw(err)
	}
	require := func(c goja.FunctionCall) goja.Value {
		path := c.Argument(0).String()
		if path == "native" {
			return native
		}
		return r.require(strings.TrimSuffix(strings.TrimPrefix(path, "./"), ".cjs"))
	}
	module := r.newObject(members{"exports": r.rt.NewObject()})
	r.call(wrapper, r.rt.ToValue(require), module)
	return module.Get("exports").ToObject(r.rt)
}

// call calls a script function and rethrows what it throws.
func (r *Realm) call(f goja.Value, args ...goja.Value) goja.Value {
	return r.apply(f, goja.Undefined(), args)
}

// invoke is call for a method.
func (r *Realm) invoke(o *goja.Object, name string, args ...goja.Value) goja.Value {
	return r.apply(o.Get(name), o, args)
}

func (r *Realm) apply(f, this goja.Value, args arguments) goja.Value {
	callable, ok := goja.AssertFunction(f)
	if !ok {
		panic(r.rt.NewTypeError("the callback must be a function"))
	}
	v, err := callable(this, args...)
	if err != nil {
		r.throw(err)
	}
	return v
}

// newObject defines the properties directly, so setters that a script has put
// on Object.prototype never see them.
func (r *Realm) newObject(m members) *goja.Object {
	o := r.rt.NewObject()
	for name, v := range m {
		r.define(o, name, v)
	}
	return o
}

func (r *Realm) define(o *goja.Object, name string, v any) {
	r.must(o.DefineDataProperty(name, r.rt.ToValue(v), goja.FLAG_TRUE, goja.FLAG_TRUE, goja.FLAG_TRUE))
}

// domException returns a DOMException for a native function to panic with.
func (r *Realm) domException(name, format string, args ...any) *goja.Object {
	return r.construct(r.require("exception").Get("DOMException"), r.rt.ToValue(fmt.Sprintf(format, args...)), r.rt.ToValue(name))
}

// newError returns an error of a built-in class, such as RangeError, for a
// native function to panic with.
func (r *Realm) newError(class, format string, args ...any) *goja.Object {
	return r.construct(r.builtin.Get(class), r.rt.ToValue(fmt.Sprintf(format, args...)))
}

func (r *Realm) construct(class goja.Value, args ...goja.Value) *goja.Object {
	o, err := r.rt.New(class, args...)
	if err != nil {
		r.throw(err)
	}
	return o
}

// must throws err unless it is nil.
func (r *Realm) must(err error) {
	if err != nil {
		r.throw(err)
	}
}

func (r *Realm) put(o *goja.Object, name string, v any) { r.must(o.Set(name, v)) }

// promise returns a promise that is settled with what f returns or throws.
func (r *Realm) promise(f func() goja.Value) goja.Value {
	promise, resolve, reject := r.rt.NewPromise()
	var v goja.Value
	if thrown := r.rt.Try(func() { v = f() }); thrown != nil {
		r.must(reject(thrown.Value()))
	} else {
		r.must(resolve(v))
	}
	return r.rt.ToValue(promise)
}
