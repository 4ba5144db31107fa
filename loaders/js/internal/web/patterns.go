package web

import (
	"slices"
	"strings"
	"unicode/utf16"

	"github.com/dop251/goja"

	"github.com/cocache/cocache/loaders/js/internal/syntax"
)

// This file passes each pattern that a script builds at run time through package syntax.
// The matching methods stay the engine's own, so they keep their fast paths.

type nativeFunc = func(goja.FunctionCall) goja.Value

// mayRewriteLiterals reports whether a line has a surrogate between two slashes.
func mayRewriteLiterals(script string) bool {
	for line := range strings.Lines(script) {
		first, last := strings.IndexByte(line, '/'), strings.LastIndexByte(line, '/')
		if first < last && syntax.MayHaveSurrogates(line[first:last]) {
			return true
		}
	}
	return false
}

// nativeOf returns a function in the form that is cheapest to call.
func (r *Realm) nativeOf(f goja.Value) nativeFunc {
	if _, ok := goja.AssertFunction(f); ok {
		if native, ok := f.Export().(nativeFunc); ok {
			return native
		}
	}
	panic(r.rt.NewTypeError("a built-in method for regular expressions has been removed"))
}

func codeUnits(text goja.String) []uint16 {
	units := make([]uint16, text.Length())
	for i := range units {
		units[i] = text.CharAt(i)
	}
	return units
}

// rewritePattern returns the pattern to give to the engine. It leaves other values than strings alone.
func (r *Realm) rewritePattern(pattern, flags goja.Value) goja.Value {
	text, ok := pattern.(goja.String)
	if !ok {
		return pattern
	}
	source := text.String()
	if err := syntax.EngineNesting.CheckPattern(source); err != nil {
		r.exceed("SyntaxError", "%v", err)
	}
	if !syntax.MayHaveSurrogates(source) {
		return pattern
	}
	unicode := !goja.IsUndefined(flags) && strings.Contains(flags.String(), "u")
	if rewritten, ok := syntax.RewritePattern(codeUnits(text), unicode); ok {
		return r.rt.ToValue(rewritten)
	}
	return pattern
}

func (r *Realm) builtinPrototype(class string) *goja.Object {
	return r.builtin.Get(class).ToObject(r.rt).Get("prototype").ToObject(r.rt)
}

// named gives a function the name and length of a built-in one.
func (r *Realm) named(f nativeFunc, name string, length int) *goja.Object {
	return r.rename(r.rt.ToValue(f).ToObject(r.rt), name, length)
}

func (r *Realm) rename(o *goja.Object, name string, length int) *goja.Object {
	r.must(o.DefineDataProperty("name", r.rt.ToValue(name), goja.FLAG_FALSE, goja.FLAG_TRUE, goja.FLAG_FALSE))
	if length > 0 { // else it is right already
		r.must(o.DefineDataProperty("length", r.rt.ToValue(length), goja.FLAG_FALSE, goja.FLAG_TRUE, goja.FLAG_FALSE))
	}
	return o
}

// wrapConstructor replaces a built-in constructor in its prototype, and returns the replacement.
// prepare gets each call, whose NewTarget is nil without new. It returns either the arguments for
// the built-in constructor or the call's result.
func (r *Realm) wrapConstructor(builtin *goja.Object, prepare func(goja.ConstructorCall) ([]goja.Value, *goja.Object)) *goja.Object {
	construct, ok := goja.AssertConstructor(builtin)
	if !ok {
		panic(r.rt.NewTypeError("the argument must be a constructor"))
	}
	build := func(c goja.FunctionCall) goja.Value {
		newTarget, _ := c.This.(*goja.Object)
		args, result := prepare(goja.ConstructorCall{Arguments: c.Arguments, NewTarget: newTarget})
		if result != nil {
			return result
		}
		if newTarget == nil {
			return r.call(builtin, args...)
		}
		result, err := construct(newTarget, args...)
		r.must(err)
		return result
	}
	wrapper := r.call(r.require("constructor").Get("constructorOf"), r.rt.ToValue(build)).ToObject(r.rt)
	for _, name := range []string{"name", "length", "prototype"} {
		r.must(wrapper.DefineDataProperty(name, builtin.Get(name), goja.FLAG_FALSE, goja.FLAG_NOT_SET, goja.FLAG_FALSE))
	}
	r.must(builtin.Get("prototype").ToObject(r.rt).DefineDataProperty("constructor", wrapper, goja.FLAG_NOT_SET, goja.FLAG_NOT_SET, goja.FLAG_NOT_SET))
	return wrapper
}

// stringPatternNatives patches the methods of strings that turn their argument into a pattern.
func stringPatternNatives(r *Realm) members {
	prototype := r.builtinPrototype("String")
	for name, symbol := range map[string]*goja.Symbol{"match": goja.SymMatch, "matchAll": goja.SymMatchAll, "search": goja.SymSearch} {
		builtin := r.nativeOf(prototype.Get(name))
		r.put(prototype, name, r.named(func(c goja.FunctionCall) goja.Value {
			pattern := c.Argument(0)
			if o, ok := pattern.(*goja.Object); ok {
				if o.ClassName() == "RegExp" || o.GetSymbol(symbol) != nil {
					return builtin(c)
				}
				pattern = o.ToString()
			}
			return builtin(goja.FunctionCall{This: c.This, Arguments: []goja.Value{r.rewritePattern(pattern, goja.Undefined())}})
		}, name, 1))
	}
	return nil
}

// regexpClass is the RegExp that scripts see.
type regexpClass struct {
	*Realm
	builtin, wrapper *goja.Object
	engineSource     nativeFunc
	engineAsks       bool // whether a method of the engine is about to ask for the species
}

// patternNatives replaces RegExp, and the members of its prototype that take or show a pattern.
func patternNatives(r *Realm) members {
	x := &regexpClass{Realm: r, builtin: r.builtin.Get("RegExp").ToObject(r.rt)}
	prototype := r.builtinPrototype("RegExp")
	descriptor := r.call(r.builtin.Get("Object").ToObject(r.rt).Get("getOwnPropertyDescriptor"), prototype, r.rt.ToValue("source"))
	x.engineSource = r.nativeOf(descriptor.ToObject(r.rt).Get("get"))
	compile := r.nativeOf(prototype.Get("compile"))

	x.wrapper = r.wrapConstructor(x.builtin, x.prepareCached)
	r.must(x.wrapper.DefineDataProperty("escape", x.builtin.Get("escape"), goja.FLAG_TRUE, goja.FLAG_TRUE, goja.FLAG_FALSE))
	r.must(x.wrapper.DefineAccessorPropertySymbol(goja.SymSpecies, r.named(x.species, "get [Symbol.species]", 0), nil, goja.FLAG_TRUE, goja.FLAG_FALSE))
	r.must(prototype.DefineAccessorProperty("source", r.named(x.source, "get source", 0), nil, goja.FLAG_TRUE, goja.FLAG_FALSE))
	r.put(prototype, "toString", r.named(x.toString, "toString", 0))
	r.put(prototype, "compile", r.named(func(c goja.FunctionCall) goja.Value {
		if !isRegExp(c.Argument(0)) {
			c.Arguments = x.arguments(c.Argument(0), c.Argument(1))
		}
		return compile(c)
	}, "compile", 2))
	r.must(prototype.SetSymbol(goja.SymSplit, r.named(x.withEngineSpecies(prototype.GetSymbol(goja.SymSplit)), "[Symbol.split]", 2)))
	r.must(prototype.SetSymbol(goja.SymMatchAll, r.named(x.withEngineSpecies(prototype.GetSymbol(goja.SymMatchAll)), "[Symbol.matchAll]", 1)))
	return members{"RegExp": x.wrapper}
}

func isRegExp(v goja.Value) bool {
	o, ok := v.(*goja.Object)
	return ok && o.ClassName() == "RegExp"
}

// property is like Get, but returns undefined for a missing property.
func property(o *goja.Object, name string) goja.Value {
	if v := o.Get(name); v != nil {
		return v
	}
	return goja.Undefined()
}

// withEngineSpecies lets a method that copies its receiver find the engine's own constructor.
// The receiver's pattern is already rewritten. With any other constructor, split would also
// compile the pattern again on each call.
func (x *regexpClass) withEngineSpecies(method goja.Value) nativeFunc {
	builtin := x.nativeOf(method)
	return func(c goja.FunctionCall) goja.Value {
		x.engineAsks = isRegExp(c.This)
		defer func() { x.engineAsks = false }()
		return builtin(c)
	}
}

func (x *regexpClass) species(c goja.FunctionCall) goja.Value {
	engineAsks := x.engineAsks
	x.engineAsks = false
	if engineAsks && c.This == x.wrapper {
		return x.builtin
	}
	return c.This
}

// prepareCached is prepare, but makes the result itself if the pattern is in the script's cache.
func (x *regexpClass) prepareCached(c goja.ConstructorCall) ([]goja.Value, *goja.Object) {
	args, result := x.prepare(c)
	isSubclass := c.NewTarget != nil && c.NewTarget != x.wrapper && c.NewTarget != x.builtin
	if len(args) != 2 || isSubclass {
		return args, result
	}
	program := x.platform.patterns.literal(args[0], args[1])
	if program == nil {
		return args, nil
	}
	regexp, err := x.rt.RunProgram(program)
	x.must(err)
	return nil, regexp.ToObject(x.rt)
}

func (x *regexpClass) prepare(c goja.ConstructorCall) ([]goja.Value, *goja.Object) {
	pattern, flags := c.Argument(0), c.Argument(1)
	o, ok := pattern.(*goja.Object)
	if !ok {
		return x.arguments(pattern, flags), nil
	}
	matcher := o.GetSymbol(goja.SymMatch)
	actsAsRegExp := matcher != nil && matcher.ToBoolean()
	switch {
	case actsAsRegExp && c.NewTarget == nil && goja.IsUndefined(flags) && o.Get("constructor") == x.wrapper:
		return nil, o
	case isRegExp(o) && goja.IsUndefined(flags):
		return c.Arguments, nil
	case isRegExp(o):
		pattern = x.original(o) // new flags can need another rewrite
	case actsAsRegExp:
		pattern = property(o, "source")
		if goja.IsUndefined(flags) {
			flags = property(o, "flags")
		}
	}
	return x.arguments(pattern, flags), nil
}

// arguments converts a pattern and its flags for the engine.
func (x *regexpClass) arguments(pattern, flags goja.Value) []goja.Value {
	pattern, flags = stringOfObject(pattern), stringOfObject(flags)
	return []goja.Value{x.rewritePattern(pattern, flags), flags}
}

// stringOfObject runs an object's conversion, so that the engine does not run it a second time.
func stringOfObject(v goja.Value) goja.Value {
	if o, ok := v.(*goja.Object); ok {
		return o.ToString()
	}
	return v
}

// original returns the pattern of a regular expression as it was before any rewrite.
func (x *regexpClass) original(regexp goja.Value) goja.String {
	source := x.stringOf(x.engineSource(goja.FunctionCall{This: regexp}))
	if units, ok := syntax.OriginalPattern(source.String()); ok {
		return goja.StringFromUTF16(units)
	}
	return source
}

var lineTerminators = map[uint16]string{'\n': `\n`, '\r': `\r`, '\u2028': `\u2028`, '\u2029': `\u2029`}

// source escapes the original pattern as Node.js does. The engine writes a slash as \u002f.
// Node.js writes \/, or / inside a class.
func (x *regexpClass) source(c goja.FunctionCall) goja.Value {
	engineSlash := utf16.Encode([]rune(`\u002f`))
	var source goja.StringBuilder
	inClass, escaped := false, false
	for rest := codeUnits(x.original(c.This)); len(rest) > 0; rest = rest[1:] {
		unit := rest[0]
		if !escaped && len(rest) >= len(engineSlash) && slices.Equal(rest[:len(engineSlash)], engineSlash) {
			unit, rest = '/', rest[len(engineSlash)-1:]
		}
		switch escape, endsLine := lineTerminators[unit]; {
		case endsLine && escaped:
			source.WriteUTF8String(escape[1:])
		case endsLine:
			source.WriteUTF8String(escape)
		case unit == '/' && !escaped && !inClass:
			source.WriteUTF8String(`\/`)
		default:
			source.WriteRune(rune(unit))
		}
		if !escaped && (unit == '[' || unit == ']') {
			inClass = unit == '['
		}
		escaped = !escaped && unit == '\\'
	}
	return source.String()
}

func (x *regexpClass) toString(c goja.FunctionCall) goja.Value {
	o := c.This.ToObject(x.rt)
	var text goja.StringBuilder
	for _, name := range []string{"source", "flags"} {
		text.WriteRune('/')
		text.WriteString(x.stringOf(property(o, name)))
	}
	return text.String()
}

// stringOf converts a value to a string and keeps its lone surrogates.
func (r *Realm) stringOf(v goja.Value) goja.String {
	v = v.ToString()
	if text, ok := v.(goja.String); ok {
		return text
	}
	return goja.StringFromUTF16(utf16.Encode([]rune(v.String())))
}
