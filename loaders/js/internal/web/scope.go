package web

import (
	"time"

	"github.com/dop251/goja"
)

func scopeNatives(r *Realm) members {
	return members{
		"timeOrigin": r.created.UnixMilli(),
		// A clock finer than Date.now would help timing attacks.
		"now": func(goja.FunctionCall) goja.Value {
			return r.rt.ToValue(time.Since(r.created).Milliseconds())
		},
		"uncaught": func(c goja.FunctionCall) goja.Value {
			if r.host == nil {
				panic(c.Argument(0))
			}
			r.host.Uncaught(c.Argument(0))
			return goja.Undefined()
		},
	}
}

func cloneNatives(r *Realm) members {
	return members{"isProxy": func(c goja.FunctionCall) goja.Value {
		_, isProxy := scriptProxyOf(c.Argument(0))
		return r.rt.ToValue(isProxy)
	}}
}

func consoleNatives(r *Realm) members { return members{"consolePrototype": r.ConsolePrototype()} }

// ConsolePrototype returns an object with the console methods that build on
// console.log, console.warn and console.error.
func (r *Realm) ConsolePrototype() *goja.Object { return r.lazyPrototype("console") }

// Inspect formats any value for a log line. It may run the value's getters.
func (r *Realm) Inspect(v goja.Value) string {
	return r.call(r.require("console").Get("inspect"), v).String()
}
