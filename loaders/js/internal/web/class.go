package web

// This file defines classes in Go. A fresh runtime cannot share functions with another one, and creating them is most
// of a class's cost. A prototype is therefore a proxy, which answers reads from the class's table: it runs a getter
// without a function, and creates a method when it is first read. Any other operation, such as a patch or a listing,
// first defines all members on the proxy's target. The proxy has no traps from then on.

import (
	"reflect"
	"slices"

	"github.com/dop251/goja"
)

// classID is an index of Platform.classes. Members cannot refer to a class's table itself, which would be an initialization cycle.
type classID int

const (
	urlClass classID = iota
	searchParamsClass
	searchParamsIteratorClass
	headersClass
	headersIteratorClass
	requestClass
	responseClass
	textEncoderClass
	textDecoderClass
	classCount
)

func classes() [classCount]*class {
	return [classCount]*class{
		urlClass: newURLClass(), searchParamsClass: newSearchParamsClass(), searchParamsIteratorClass: newIteratorClass("URLSearchParams Iterator"),
		headersClass: newHeadersClass(), headersIteratorClass: newIteratorClass("Headers Iterator"),
		requestClass: newRequestClass(), responseClass: newResponseClass(),
		textEncoderClass: newTextEncoderClass(), textDecoderClass: newTextDecoderClass(),
	}
}

// class describes a class to all runtimes.
type class struct {
	name   string // also its Symbol.toStringTag
	length int
	// construct returns a new instance with that prototype. It is nil for an iterator.
	construct        func(r *Realm, prototype *goja.Object, args arguments) *goja.Object
	members, statics []member
}

// arguments has only the arguments of a call. A member gets its receiver's state separately.
type arguments []goja.Value

func (a arguments) at(i int) goja.Value { return goja.FunctionCall{Arguments: a}.Argument(i) }

// operation is the code of a method, a getter or a setter. Its result is converted by ToValue, but nil is undefined.
type operation func(r *Realm, this goja.Value, args arguments) any

// member is a method, or an accessor.
type member struct {
	name           string
	symbol         *goja.Symbol // the key instead of name
	length         int
	call, get, set operation
	isEnumerable   bool
}

func method[S any](name string, length int, f func(r *Realm, state S, args arguments) any) member {
	return member{name: name, length: length, call: func(r *Realm, this goja.Value, args arguments) any {
		return f(r, receiver[S](r, this, name), args)
	}}
}

// static is a method that ignores its receiver.
func static(name string, length int, f func(r *Realm, args arguments) any) member {
	return member{name: name, length: length, call: func(r *Realm, _ goja.Value, args arguments) any { return f(r, args) }}
}

func getter[S any](name string, get func(r *Realm, state S) any) member {
	return member{name: name, get: func(r *Realm, this goja.Value, _ arguments) any { return get(r, receiver[S](r, this, name)) }}
}

func accessor[S any](name string, get func(r *Realm, state S) any, set func(r *Realm, state S, value goja.Value)) member {
	m := getter(name, get)
	m.set = func(r *Realm, this goja.Value, args arguments) any {
		set(r, receiver[S](r, this, name), args.at(0))
		return nil
	}
	return m
}

// constant is a getter for any receiver.
func constant(name string, v any) member {
	return member{name: name, get: func(*Realm, goja.Value, arguments) any { return v }}
}

func tagMember(tag string) member {
	m := constant("[Symbol.toStringTag]", tag)
	m.symbol = goja.SymToStringTag
	return m
}

// installedClass is a class in one runtime.
type installedClass struct {
	*class
	realm             *Realm
	prototype, target *goja.Object
	constructor       *goja.Object // nil until it is used
	methods           []*goja.Object
	isComplete        bool
}

// class installs a class at its first use.
func (r *Realm) class(id classID) *installedClass {
	if r.classes[id] != nil {
		return r.classes[id]
	}
	c := &installedClass{class: r.platform.classes[id], realm: r, target: r.rt.NewObject()}
	c.methods = make([]*goja.Object, len(c.members))
	if c.construct == nil { // an iterator has one method, which is always used
		r.must(c.target.SetPrototype(r.builtinPrototype("Iterator")))
		c.prototype = c.target
		c.complete()
	} else {
		c.prototype = r.newProxy(c.target, c)
	}
	r.classes[id] = c
	return c
}

// classNatives returns the natives of a part that exports only these classes.
func classNatives(ids ...classID) func(*Realm) members {
	return func(r *Realm) members {
		exports := members{}
		for _, id := range ids {
			exports[r.class(id).name] = r.class(id).function()
		}
		return exports
	}
}

// trap implements proxyHandler.
func (c *installedClass) trap(name string) goja.Value {
	if name == "get" && !c.isComplete {
		return c.realm.getTrap()
	}
	if name != "getPrototypeOf" { // as for instanceof
		c.complete()
	}
	return nil
}

// getTrap returns the function with which all incomplete prototypes answer reads.
func (r *Realm) getTrap() goja.Value {
	if r.readsPrototypes == nil {
		r.readsPrototypes = r.rt.ToValue(func(c goja.FunctionCall) goja.Value {
			return c.This.Export().(*trapFinder).proxyHandler.(*installedClass).read(c.Arguments[1], c.Arguments[2])
		})
	}
	return r.readsPrototypes
}

func (c *installedClass) read(key, this goja.Value) goja.Value {
	r := c.realm
	symbol, _ := key.(*goja.Symbol)
	name := key.String()
	for i := range c.members {
		switch m := &c.members[i]; {
		case m.symbol != symbol || symbol == nil && m.name != name:
		case m.call != nil:
			return c.method(i)
		default:
			return r.valueOf(m.get(r, this, nil))
		}
	}
	if symbol == nil && name == "constructor" {
		return c.function()
	}
	return r.instances().inherited(goja.FunctionCall{This: this, Arguments: arguments{key}})
}

func (c *installedClass) method(i int) *goja.Object {
	if m := &c.members[i]; c.methods[i] == nil {
		c.methods[i] = c.realm.newFunction(m.call, m.name, m.length)
	}
	return c.methods[i]
}

// isOriginal reports whether v is the class's own method with that key, and not a script's replacement.
func (c *installedClass) isOriginal(symbol *goja.Symbol, v goja.Value) bool {
	i := slices.IndexFunc(c.members, func(m member) bool { return m.symbol == symbol })
	return c.methods[i] != nil && v == c.methods[i]
}

// isUnpatched reports whether an instance with that prototype certainly has the class's own members.
func (c *installedClass) isUnpatched(prototype *goja.Object) bool {
	return prototype == c.prototype && !c.isComplete
}

// complete defines all members on the prototype.
func (c *installedClass) complete() {
	if c.isComplete {
		return
	}
	r := c.realm
	if c.construct != nil {
		r.defineHidden(c.target, "constructor", c.function())
	}
	for i, m := range c.members {
		var get, set goja.Value
		if m.get != nil {
			get = r.newFunction(m.get, "get "+m.name, 0)
		}
		if m.set != nil {
			set = r.newFunction(m.set, "set "+m.name, 1)
		}
		switch enumerable := goja.ToFlag(m.isEnumerable); {
		case m.call != nil && m.symbol != nil:
			r.must(c.target.DefineDataPropertySymbol(m.symbol, c.method(i), goja.FLAG_TRUE, goja.FLAG_TRUE, enumerable))
		case m.call != nil:
			r.must(c.target.DefineDataProperty(m.name, c.method(i), goja.FLAG_TRUE, goja.FLAG_TRUE, enumerable))
		case m.symbol != nil:
			r.must(c.target.DefineAccessorPropertySymbol(m.symbol, get, set, goja.FLAG_TRUE, enumerable))
		default:
			r.must(c.target.DefineAccessorProperty(m.name, get, set, goja.FLAG_TRUE, enumerable))
		}
	}
	c.isComplete = true
}

// function returns the class as scripts see it.
func (c *installedClass) function() *goja.Object {
	if c.constructor != nil {
		return c.constructor
	}
	r := c.realm
	build := r.rt.ToValue(func(call goja.FunctionCall) goja.Value {
		prototype, ok := call.Argument(0).(*goja.Object)
		if !ok {
			prototype = c.prototype
		}
		list := call.Argument(1).ToObject(r.rt)
		args := make(arguments, list.Get("length").ToInteger())
		for i := range args {
			args[i] = list.GetIdx(int64(i))
		}
		return c.construct(r, prototype, args)
	})
	f := r.rename(r.instances().constructorOf(goja.FunctionCall{Arguments: arguments{build}}).ToObject(r.rt), c.name, c.length)
	r.must(f.DefineDataProperty("prototype", c.prototype, goja.FLAG_FALSE, goja.FLAG_FALSE, goja.FLAG_FALSE))
	for _, m := range c.statics {
		r.defineHidden(f, m.name, r.newFunction(m.call, m.name, m.length))
	}
	c.constructor = f
	return f
}

func (r *Realm) newFunction(f operation, name string, length int) *goja.Object {
	return r.named(func(c goja.FunctionCall) goja.Value { return r.valueOf(f(r, c.This, c.Arguments)) }, name, length)
}

func (r *Realm) valueOf(result any) goja.Value {
	if result == nil {
		return goja.Undefined()
	}
	return r.rt.ToValue(result)
}

// defineHidden defines a property that is not enumerable, as a class does.
func (r *Realm) defineHidden(o *goja.Object, name string, v goja.Value) {
	r.must(o.DefineDataProperty(name, v, goja.FLAG_TRUE, goja.FLAG_TRUE, goja.FLAG_FALSE))
}

// instanceScript has the exports of instance.cjs. They are called directly, which never runs promise jobs.
type instanceScript struct {
	construct                         func(goja.ConstructorCall) *goja.Object
	stateOf, inherited, constructorOf nativeFunc

	// Scripts mostly use one instance several times in a row, and a call of stateOf is a large part of a getter's time.
	// Only one is remembered, because that keeps its body alive.
	last      *goja.Object
	lastState any
}

func (r *Realm) instances() *instanceScript {
	if r.instance == nil {
		exports := r.require("instance")
		class := exports.Get("Instance").ToObject(r.rt)
		r.instance = &instanceScript{
			construct: class.Export().(func(goja.ConstructorCall) *goja.Object),
			inherited: r.nativeOf(class.Get("prototype").ToObject(r.rt).Get("inherited")),
			stateOf:   r.nativeOf(class.Get("stateOf")), constructorOf: r.nativeOf(exports.Get("constructorOf")),
		}
	}
	return r.instance
}

// newInstance returns an ordinary object with state in a private field.
func (r *Realm) newInstance(prototype *goja.Object, state any) *goja.Object {
	o := r.instances().construct(goja.ConstructorCall{Arguments: arguments{r.newOpaque(state)}})
	r.must(o.SetPrototype(prototype))
	r.instance.last, r.instance.lastState = o, state
	return o
}

// stateOf returns the state of an instance, if it is an S.
func stateOf[S any](r *Realm, v goja.Value) (state S, ok bool) {
	o, isObject := v.(*goja.Object)
	script := r.instance
	if !isObject || script == nil {
		return state, false
	}
	if o != script.last {
		found := opaqueOf[any](script.stateOf(goja.FunctionCall{Arguments: arguments{o}}))
		if found == nil {
			return state, false
		}
		script.last, script.lastState = o, found
	}
	state, ok = script.lastState.(S)
	return state, ok
}

// maxWrappers bounds the proxies and heirs that a receiver may be wrapped in. A proxy could make the chain endless.
const maxWrappers = 64

// receiver is the brand check of a member. Headers and bodies also work through a proxy or an heir of their object.
func receiver[S any](r *Realm, this goja.Value, member string) S {
	if state, ok := stateOf[S](r, this); ok {
		return state
	}
	if state, ok := fetchedStateOf(this).(S); ok {
		return state
	}
	if t := reflect.TypeFor[S](); t == reflect.TypeFor[*headers]() || t == reflect.TypeFor[bodyOwner]() {
		o, _ := this.(*goja.Object)
		for i := 0; o != nil && i < maxWrappers; i++ {
			if state, ok := stateOf[S](r, o); ok {
				return state
			}
			o = unwrap(o)
		}
	}
	panic(r.rt.NewTypeError("Illegal invocation: %s works only on an instance of its class", member))
}

// unwrap returns a proxy's target, or another object's prototype.
func unwrap(o *goja.Object) *goja.Object {
	if o.ExportType() == reflect.TypeFor[goja.Proxy]() {
		return o.Export().(goja.Proxy).Target()
	}
	return o.Prototype()
}
