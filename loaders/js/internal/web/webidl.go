package web

// This file has the conversions and conventions of Web IDL for the classes that are written in Go.

import (
	"github.com/dop251/goja"
)

// text converts a value as a template literal does, and replaces unpaired surrogates.
func (r *Realm) text(v goja.Value) string {
	if o, ok := v.(*goja.Object); ok {
		v = o.ToString() // leaves a symbol as it is
	}
	if _, isSymbol := v.(*goja.Symbol); isSymbol {
		panic(r.rt.NewTypeError("Cannot convert a Symbol value to a string"))
	}
	return v.String()
}

// convertedText keeps the script's string for a text that a member returns repeatedly. The engine scans each new
// string at its first use, and copies one that is not ASCII.
type convertedText struct {
	text  string
	value goja.Value
}

// of converts text, unless it is the same as last time.
func (c *convertedText) of(r *Realm, text string) goja.Value {
	if c.value == nil || c.text != text {
		c.value = r.rt.ToValue(text)
	}
	c.text = text // comparing a string with itself takes constant time
	return c.value
}

func (r *Realm) optionalText(v goja.Value, initial string) string {
	if goja.IsUndefined(v) {
		return initial
	}
	return r.text(v)
}

func (r *Realm) requireArguments(args arguments, count int, caller string) {
	if len(args) < count {
		noun := "arguments"
		if count == 1 {
			noun = "argument"
		}
		panic(r.rt.NewTypeError("%s: expected %d %s, got %d", caller, count, noun, len(args)))
	}
}

// dictionary is an optional object of options.
type dictionary struct{ object *goja.Object }

func (r *Realm) dictionary(v goja.Value, caller string) dictionary {
	if isPresent(v) && typeOf(v) != "object" {
		panic(r.rt.NewTypeError("%s: the options must be an object, got %s", caller, typeOf(v)))
	}
	o, _ := v.(*goja.Object)
	return dictionary{o}
}

// get returns undefined for a missing option.
func (d dictionary) get(name string) goja.Value {
	if d.object == nil {
		return goja.Undefined()
	}
	return property(d.object, name)
}

// typeOf is the operator typeof.
func typeOf(v goja.Value) string {
	_, isFunction := goja.AssertFunction(v)
	_, isObject := v.(*goja.Object)
	_, isSymbol := v.(*goja.Symbol)
	switch {
	case isFunction:
		return "function"
	case isObject || goja.IsNull(v):
		return "object"
	case isSymbol:
		return "symbol"
	case v == nil || goja.IsUndefined(v):
		return "undefined"
	case goja.IsString(v):
		return "string"
	case goja.IsNumber(v):
		return "number"
	case goja.IsBigInt(v):
		return "bigint"
	}
	return "boolean"
}

// pair is an entry of a Headers or a URLSearchParams.
type pair struct{ name, value string }

// pairList is the state of a class that iterates over pairs. pairAt is called again for each step, so a loop sees
// the changes that it makes.
type pairList interface {
	pairAt(i int) (p pair, ok bool)
}

func pairAt(pairs []pair, i int) (pair, bool) {
	if i >= len(pairs) {
		return pair{}, false
	}
	return pairs[i], true
}

// eachPair visits an iterable of pairs. It throws the complaint for any other item.
func (r *Realm) eachPair(iterable *goja.Object, complaint string, visit func(name, value string)) {
	r.rt.ForOf(iterable, func(item goja.Value) bool {
		r.must(r.vs.Stopped()) // an iterator of built-in functions would never notice an interrupt
		var parts []goja.Value
		if _, ok := item.(*goja.Object); ok {
			r.rt.ForOf(item, func(v goja.Value) bool {
				parts = append(parts, v)
				return len(parts) <= 2
			})
		}
		if len(parts) != 2 {
			panic(r.rt.NewTypeError("%s", complaint))
		}
		visit(r.text(parts[0]), r.text(parts[1]))
		return true
	})
}

// iterableMembers returns forEach and the methods that return an iterator.
func iterableMembers[S pairList](class string, iterator classID) []member {
	iterate := func(name string, pick func(*Realm, pair) any) member {
		return method(name, 0, func(r *Realm, list S, _ arguments) any {
			return r.newInstance(r.class(iterator).prototype, &pairIterator{list: list, pick: pick})
		})
	}
	entry := func(r *Realm, p pair) any { return r.rt.NewArray(p.name, p.value) }
	defaultIterator := iterate("[Symbol.iterator]", entry)
	defaultIterator.symbol = goja.SymIterator
	forEach := func(r *Realm, this goja.Value, args arguments) any {
		list := receiver[S](r, this, "forEach")
		callback, ok := goja.AssertFunction(args.at(0))
		if !ok {
			panic(r.rt.NewTypeError("%s.forEach: the callback must be a function, got %s", class, typeOf(args.at(0))))
		}
		thisArg := args.at(1)
		for i := 0; ; i++ {
			p, ok := list.pairAt(i)
			if !ok {
				return nil
			}
			r.must(r.vs.Stopped()) // a native callback that appends would never notice an interrupt
			_, err := callback(thisArg, r.rt.ToValue(p.value), r.rt.ToValue(p.name), this)
			r.must(err)
		}
	}
	return []member{
		{name: "forEach", length: 2, call: forEach},
		iterate("entries", entry),
		iterate("keys", func(_ *Realm, p pair) any { return p.name }),
		iterate("values", func(_ *Realm, p pair) any { return p.value }),
		defaultIterator,
	}
}

type pairIterator struct {
	list  pairList
	pick  func(*Realm, pair) any
	index int
}

func newIteratorClass(name string) *class {
	next := method("next", 0, func(r *Realm, it *pairIterator, _ arguments) any {
		r.must(r.vs.Stopped()) // a built-in function may be the loop
		var value any
		p, ok := it.list.pairAt(it.index)
		if ok {
			it.index++
			value = it.pick(r, p)
		}
		result := r.rt.NewObject()
		r.define(result, "value", r.valueOf(value))
		r.define(result, "done", !ok)
		return result
	})
	next.isEnumerable = true
	return &class{name: name, members: []member{next, tagMember(name)}}
}
