package web

import (
	"net/http"
	"reflect"

	"github.com/dop251/goja"

	"github.com/cocache/cocache/loaders/internal/guestresult"
)

// Returned is a Response that a script has answered with.
type Returned struct {
	Response guestresult.Response
	// Held is set instead of Response.Body if the service still has the body.
	Held *guestresult.Held
}

// IsResponse reports whether v is one of this platform's Responses. A subclass with toJSON is
// not: it is encoded like any other object.
func (r *Realm) IsResponse(v goja.Value) bool {
	o, ok := v.(*goja.Object)
	if !ok || o.ExportType() == reflect.TypeFor[goja.Proxy]() || tagOf(o) != "Response" {
		return false
	}
	_, isConstructed := stateOf[*response](r, o)
	return fetchedResponseOf(o) != nil || isConstructed && !isPresent(o.Get("toJSON"))
}

// Consume uses up a Response. It returns a value, or a promise of one, for [Realm.Returned].
func (r *Realm) Consume(v goja.Value) goja.Value {
	o := v.ToObject(r.rt)
	body := &receiver[*response](r, o, "body").content
	if r.isUsed(body) {
		panic(r.rt.NewTypeError("the body of the returned Response has already been read; read response.clone() instead"))
	}
	returned := &Returned{}
	if fetched := fetchedResponseOf(o); fetched != nil {
		returned.Response = guestresult.Response{Status: fetched.status, Header: fetched.header.Clone()} // its Headers must not change
	} else { // a subclass may override these two
		returned.Response = guestresult.Response{Status: int(dictionary{o}.get("status").ToInteger()), Header: http.Header{}}
		r.eachHeader(dictionary{o}.get("headers"), func(name, text string) { returned.Response.Header.Add(name, r.headerBytes(name, text)) })
	}
	taken := r.take(body)
	if held := r.heldOf(taken); held != nil && held.Claim() {
		returned.Held = held
		return r.newOpaque(returned)
	}
	return r.drain(taken, func(bytes []byte, _ bool) goja.Value {
		returned.Response.Body = bytes
		return r.newOpaque(returned)
	})
}

// Returned gives the response that [Realm.Consume] resolved to. It is nil if the script has
// replaced the result, by tampering with promises.
func (*Realm) Returned(consumed goja.Value) *Returned { return opaqueOf[*Returned](consumed) }

// opaque is an object without properties that carries a Go value through script code.
type opaque struct{ value any }

func (*opaque) Get(string) goja.Value       { return nil }
func (*opaque) Set(string, goja.Value) bool { return false }
func (*opaque) Has(string) bool             { return false }
func (*opaque) Delete(string) bool          { return true }
func (*opaque) Keys() []string              { return nil }

func (r *Realm) newOpaque(value any) *goja.Object { return r.rt.NewDynamicObject(&opaque{value}) }

// opaqueOf returns the value that v carries, or the zero T.
func opaqueOf[T any](v goja.Value) (value T) {
	if o, ok := v.(*goja.Object); ok && o.ExportType() == reflect.TypeFor[*opaque]() {
		value, _ = o.Export().(*opaque).value.(T)
	}
	return value
}
