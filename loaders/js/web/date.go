package web

import (
	"github.com/dop251/goja"

	"github.com/cocache/cocache/loaders/js/internal/dateparse"
)

// newDateClass returns the engine's Date with the parser of package dateparse.
//
// It is a proxy because a wrapper in JavaScript takes much longer to install, and a
// native function cannot tell whether it was called with new.
func (r *Realm) newDateClass() *goja.Object {
	builtin := r.builtin.Get("Date").ToObject(r.rt)
	construct, _ := goja.AssertConstructor(builtin)
	var class, hasInstance *goja.Object
	class = r.rt.ToValue(r.rt.NewProxy(builtin, &goja.ProxyTrapConfig{
		Construct: func(_ *goja.Object, args []goja.Value, newTarget *goja.Object) *goja.Object {
			if len(args) == 1 {
				args = []goja.Value{r.timeValue(args[0])}
			}
			date, err := construct(newTarget, args...)
			r.must(err)
			return date
		},
		// The engine's instanceof throws for a proxy.
		GetSym: func(_ *goja.Object, symbol *goja.Symbol, receiver goja.Value) goja.Value {
			if symbol != goja.SymHasInstance || receiver != class {
				if v := builtin.GetSymbol(symbol); v != nil {
					return v
				}
				return goja.Undefined()
			}
			if hasInstance == nil {
				hasInstance = r.named(func(c goja.FunctionCall) goja.Value {
					return r.rt.ToValue(r.rt.InstanceOf(c.Argument(0), builtin))
				}, "[Symbol.hasInstance]", 1)
			}
			return hasInstance
		},
	})).ToObject(r.rt)
	parse := func(c goja.FunctionCall) goja.Value { return r.parseDate(c.Argument(0)) }
	r.put(builtin, "parse", r.named(parse, "parse", 1))
	r.put(builtin.Get("prototype").ToObject(r.rt), "constructor", class)
	return class
}

// timeValue converts the only argument of new Date so that the engine has no text to parse.
func (r *Realm) timeValue(v goja.Value) goja.Value {
	if o, ok := v.(*goja.Object); ok && o.ClassName() != "Date" {
		v = r.toPrimitive(o)
	}
	if goja.IsString(v) {
		return r.parseDate(v)
	}
	return v
}

func (r *Realm) parseDate(text goja.Value) goja.Value {
	if _, ok := text.(*goja.Symbol); ok {
		panic(r.rt.NewTypeError("Cannot convert a Symbol value to a string"))
	}
	if ms, ok := dateparse.Parse(text.String()); ok {
		return r.rt.ToValue(ms)
	}
	return goja.NaN()
}

// toPrimitive is the language's conversion without a preferred type, which goja does not export.
func (r *Realm) toPrimitive(o *goja.Object) goja.Value {
	try := func(method goja.Value, args ...goja.Value) (goja.Value, bool) {
		call, ok := goja.AssertFunction(method)
		if !ok {
			return nil, false
		}
		v, err := call(o, args...)
		r.must(err)
		_, isObject := v.(*goja.Object)
		return v, !isObject
	}
	if method := o.GetSymbol(goja.SymToPrimitive); method != nil && !goja.IsUndefined(method) && !goja.IsNull(method) {
		if v, ok := try(method, r.rt.ToValue("default")); ok {
			return v
		}
	} else if v, ok := try(o.Get("valueOf")); ok {
		return v
	} else if v, ok := try(o.Get("toString")); ok {
		return v
	}
	panic(r.rt.NewTypeError("Cannot convert object to primitive value"))
}
