package web

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/dop251/goja"
	"golang.org/x/net/http/httpguts"
	"golang.org/x/text/encoding/charmap"

	"github.com/cocache/cocache/loaders/js/internal/encode"
)

const httpWhitespace = " \t\r\n"

// headers is the state of a Headers.
type headers struct {
	fields      map[string][]string // bytes, by lowercase name
	sorted      []pair              // nil after each change
	isImmutable bool
	// onMissing is set for the headers of a handler's request, and for their copies.
	onMissing func(name string)
}

func newHeadersClass() *class {
	// checked gives f the valid, lowercase form of the first argument.
	checked := func(name string, length int, f func(r *Realm, h *headers, key string, args arguments) any) member {
		caller := "Headers." + name
		return method(name, length, func(r *Realm, h *headers, args arguments) any {
			r.requireArguments(args, length, caller)
			return f(r, h, r.headerKey(r.text(args[0])), args)
		})
	}
	return &class{
		name: "Headers",
		construct: func(r *Realm, prototype *goja.Object, args arguments) *goja.Object {
			return r.newInstance(prototype, r.headersFrom(args.at(0)))
		},
		members: slices.Concat([]member{
			checked("append", 2, func(r *Realm, h *headers, key string, args arguments) any {
				value := r.headerValue(key, r.text(args[1]))
				r.writable(h).append(key, value)
				return nil
			}),
			checked("set", 2, func(r *Realm, h *headers, key string, args arguments) any {
				value := r.headerValue(key, r.text(args[1]))
				r.writable(h).set(key, value)
				return nil
			}),
			checked("delete", 1, func(r *Realm, h *headers, key string, _ arguments) any {
				delete(r.writable(h).fields, key)
				h.sorted = nil
				return nil
			}),
			checked("has", 1, func(_ *Realm, h *headers, key string, _ arguments) any { return h.has(key) }),
			checked("get", 1, func(_ *Realm, h *headers, key string, _ arguments) any {
				if !h.has(key) {
					return goja.Null()
				}
				return headerText(h.combined(key))
			}),
			method("getSetCookie", 0, func(r *Realm, h *headers, _ arguments) any {
				var cookies []any
				for _, value := range h.fields["set-cookie"] {
					cookies = append(cookies, headerText(value))
				}
				return r.rt.NewArray(cookies...)
			}),
		}, iterableMembers[*headers]("Headers", headersIteratorClass), []member{tagMember("Headers")}),
	}
}

func newHeaders() *headers { return &headers{fields: map[string][]string{}} }

func (h *headers) has(key string) bool {
	_, ok := h.fields[key]
	if !ok && h.onMissing != nil {
		h.onMissing(key)
	}
	return ok
}

func (h *headers) combined(key string) string {
	if key == "cookie" {
		return strings.Join(h.fields[key], "; ")
	}
	return strings.Join(h.fields[key], ", ")
}

func (h *headers) set(key, value string) { h.fields[key], h.sorted = []string{value}, nil }

func (h *headers) append(key, value string) {
	h.fields[key], h.sorted = append(h.fields[key], value), nil
}

// setDefault sets a header that is missing, unless the value is empty.
func (h *headers) setDefault(key, value string) {
	if _, ok := h.fields[key]; !ok && value != "" {
		h.set(key, value)
	}
}

// clone returns a mutable copy.
func (h *headers) clone() *headers {
	fields := maps.Clone(h.fields)
	for key, values := range fields {
		fields[key] = slices.Clip(values)
	}
	return &headers{fields: fields, onMissing: h.onMissing}
}

// pairs returns the headers as an iterator gives them.
func (h *headers) pairs() []pair {
	if h.sorted == nil {
		for _, key := range slices.Sorted(maps.Keys(h.fields)) {
			values := h.fields[key]
			if key != "set-cookie" {
				values = []string{h.combined(key)}
			}
			for _, value := range values {
				h.sorted = append(h.sorted, pair{key, headerText(value)})
			}
		}
	}
	return h.sorted
}

func (h *headers) pairAt(i int) (pair, bool) { return pairAt(h.pairs(), i) }

func (r *Realm) writable(h *headers) *headers {
	if h.isImmutable {
		panic(r.rt.NewTypeError("these headers are immutable; copy them with new Headers(headers)"))
	}
	return h
}

func (r *Realm) headerKey(name string) string {
	if !httpguts.ValidHeaderFieldName(name) {
		panic(r.rt.NewTypeError("invalid header name %.64q", name))
	}
	return strings.ToLower(name)
}

// headerValue returns the bytes of a value that a script has given.
func (r *Realm) headerValue(key, text string) string {
	text = strings.Trim(text, httpWhitespace)
	if strings.ContainsAny(text, "\x00\r\n") {
		panic(r.rt.NewTypeError("the value of header %.64q contains a line break or NUL", key))
	}
	return r.headerBytes(key, text)
}

// headerText converts a header value for a script. Each byte becomes one character.
func headerText(value string) string {
	if isASCII(value) {
		return value
	}
	text, _ := charmap.ISO8859_1.NewDecoder().String(value) // every byte is valid
	return text
}

// headerBytes is the inverse of headerText.
func (r *Realm) headerBytes(name, text string) string {
	if isASCII(text) {
		return text
	}
	value, err := charmap.ISO8859_1.NewEncoder().String(text)
	if err != nil {
		panic(r.rt.NewTypeError("the value of header %.64q has a character above U+00FF; encode it, for example with encodeURIComponent", name))
	}
	return value
}

func isASCII(s string) bool {
	for i := range len(s) {
		if s[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

// headersFrom converts an optional HeadersInit.
func (r *Realm) headersFrom(init goja.Value) *headers {
	h := newHeaders()
	if goja.IsUndefined(init) {
		return h
	}
	if o, ok := init.(*goja.Object); ok && !isPresent(o.GetSymbol(goja.SymIterator)) && len(o.Symbols()) > 0 {
		r.text(o.Symbols()[0]) // throws: a record's keys are strings
	}
	r.eachHeader(init, func(name, text string) {
		key := r.headerKey(name)
		h.append(key, r.headerValue(key, text))
	})
	if source, ok := stateOf[*headers](r, init); ok {
		h.onMissing = source.onMissing
	}
	return h
}

// eachHeader visits a HeadersInit, which is a record or an iterable of pairs.
func (r *Realm) eachHeader(init goja.Value, visit func(name, text string)) {
	o, ok := init.(*goja.Object)
	if !ok {
		panic(r.rt.NewTypeError("headers must be an object or an iterable of pairs, got %s", encode.Describe(init)))
	}
	iterate := o.GetSymbol(goja.SymIterator)
	if !isPresent(iterate) {
		for _, name := range o.Keys() {
			r.must(r.vs.Stopped()) // members can share a long value, so memory does not bound the time
			if value := o.Get(name); value != nil {
				visit(name, r.text(value))
			} else if !isASCII(name) { // Go cannot read a property whose name has a lone surrogate
				visit(name, "")
			}
		}
		return
	}
	if r.classes[headersClass] != nil && r.class(headersClass).isOriginal(goja.SymIterator, iterate) {
		for _, p := range receiver[*headers](r, o, "[Symbol.iterator]").pairs() {
			visit(p.name, p.value)
		}
		return
	}
	r.eachPair(o, "each header must be a [name, value] pair", visit)
}

// newFetchedHeaders returns the immutable Headers of a fetched response. Its get and has methods are bound to it,
// and accept any name.
func (r *Realm) newFetchedHeaders(h *headers, fromContext bool) *goja.Object {
	o := r.rt.CreateObject(r.class(headersClass).prototype)
	r.must(o.DefineDataPropertySymbol(fetchedKey, r.newOpaque(h), goja.FLAG_FALSE, goja.FLAG_FALSE, goja.FLAG_FALSE))
	get := func(name string) goja.Value {
		values, ok := h.fields[strings.ToLower(name)]
		switch value := strings.Join(values, ", "); {
		case !ok:
			return goja.Null()
		case fromContext: // ctx.fetch has always used UTF-8
			return r.rt.ToValue(strings.ToValidUTF8(value, "\ufffd"))
		default:
			return r.rt.ToValue(headerText(value))
		}
	}
	bind := func(name string, f nativeFunc) { r.defineHidden(o, name, r.rt.ToValue(f)) }
	bind("get", func(c goja.FunctionCall) goja.Value { return get(c.Argument(0).String()) })
	bind("has", func(c goja.FunctionCall) goja.Value {
		return r.rt.ToValue(h.has(strings.ToLower(c.Argument(0).String())))
	})
	if fromContext {
		// Loaders rely on an array with one pair per name, and libraries on an iterator, so the result is both.
		bind("entries", func(goja.FunctionCall) goja.Value {
			var pairs []any
			for _, key := range slices.Sorted(maps.Keys(h.fields)) {
				pairs = append(pairs, r.rt.NewArray(key, get(key)))
			}
			array := r.rt.NewArray(pairs...)
			iterator := r.invoke(array, "values").ToObject(r.rt)
			next := r.rt.ToValue(func(goja.FunctionCall) goja.Value { return r.invoke(iterator, "next") })
			r.must(array.DefineDataProperty("next", next, goja.FLAG_FALSE, goja.FLAG_FALSE, goja.FLAG_FALSE))
			return array
		})
	}
	return o
}

// immutableHeaders shares the values of header.
func immutableHeaders(header http.Header) *headers {
	h := &headers{fields: make(map[string][]string, len(header)), isImmutable: true}
	for name, values := range header {
		h.fields[strings.ToLower(name)] = values
	}
	return h
}
