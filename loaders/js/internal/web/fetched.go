package web

// This file gives a fetched Response the shape that loaders rely on: its head is in properties of its own, and its
// readers are bound to it. Its other members are those of the class, which only their use installs.

import (
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/dop251/goja"

	"github.com/cocache/cocache/loaders/capability"
)

// fetchedKey is the property that leads from a fetched Response to its fetchedResponse, and from its Headers to their
// state. A private field would make most load functions run instance.cjs.
var fetchedKey = goja.NewSymbol("fetched")

// fetchedResponse is the prototype of one fetched Response. It makes each of fetchedMembers on first use.
type fetchedResponse struct {
	*response
	realm       *Realm
	header      http.Header
	fromContext bool
	members     [len(fetchedMembers)]goja.Value
}

var fetchedMembers = [...]string{"headers", "text", "json", "bytes", "arrayBuffer"}

func (r *Realm) newFetchedResponse(resp capability.FetchResponse, method string, fromContext bool) (*goja.Object, *response) {
	p := &response{responseHead: responseHead{status: resp.Status, statusText: resp.StatusText, kind: "basic", url: resp.URL, isRedirected: resp.Redirected}}
	p.headers = immutableHeaders(resp.Header)
	if allowsBody(resp.Status) && !strings.EqualFold(method, http.MethodHead) {
		p.content = content{isPresent: true, bytes: resp.Body, held: resp.Held}
	}
	o := r.rt.CreateObject(nil)
	r.put(o, "status", p.status)
	r.put(o, "ok", p.isOK())
	r.put(o, "url", p.url)
	r.put(o, "statusText", p.statusText)
	r.put(o, "redirected", p.isRedirected)
	r.put(o, "type", p.kind)
	if resp.Trailer != nil {
		r.put(o, "trailers", r.newFetchedHeaders(immutableHeaders(resp.Trailer), fromContext))
	}
	prototype := r.rt.NewDynamicObject(&fetchedResponse{response: p, realm: r, header: resp.Header, fromContext: fromContext})
	r.must(prototype.SetPrototype(r.lazyPrototype("response")))
	r.must(o.DefineDataPropertySymbol(fetchedKey, prototype, goja.FLAG_FALSE, goja.FLAG_FALSE, goja.FLAG_FALSE))
	r.must(o.DefineDataPropertySymbol(goja.SymToStringTag, r.rt.ToValue("Response"), goja.FLAG_TRUE, goja.FLAG_TRUE, goja.FLAG_TRUE))
	r.must(o.SetPrototype(prototype))
	return o, p
}

// linkFetchedResponses lets fetched responses inherit from the class, once that is installed.
func (r *Realm) linkFetchedResponses() {
	r.must(r.lazyPrototype("response").SetPrototype(r.class(responseClass).prototype))
}

// fetchedResponseOf returns nil unless newFetchedResponse has made v.
func fetchedResponseOf(v goja.Value) *fetchedResponse {
	if o, ok := v.(*goja.Object); ok {
		if carrier, ok := o.GetSymbol(fetchedKey).(*goja.Object); ok && carrier.ExportType() == reflect.TypeFor[*fetchedResponse]() {
			return carrier.Export().(*fetchedResponse)
		}
	}
	return nil
}

// fetchedStateOf returns the state of a fetched Response or of its Headers, or else nil.
func fetchedStateOf(v goja.Value) any {
	if fetched := fetchedResponseOf(v); fetched != nil {
		return fetched.response
	}
	if o, ok := v.(*goja.Object); ok {
		return opaqueOf[any](o.GetSymbol(fetchedKey))
	}
	return nil
}

func (f *fetchedResponse) Get(name string) goja.Value {
	i, r := slices.Index(fetchedMembers[:], name), f.realm
	switch {
	case i < 0:
		return nil
	case f.members[i] != nil:
	case name == "headers":
		f.members[i] = r.newFetchedHeaders(f.headers, f.fromContext)
	default:
		f.members[i] = r.rt.ToValue(func(goja.FunctionCall) goja.Value { return r.read(&f.content, r.decoder(name)) })
	}
	return f.members[i]
}

func (*fetchedResponse) Has(name string) bool        { return slices.Contains(fetchedMembers[:], name) }
func (*fetchedResponse) Set(string, goja.Value) bool { return false }
func (*fetchedResponse) Delete(string) bool          { return true }
func (*fetchedResponse) Keys() []string              { return fetchedMembers[:] }
