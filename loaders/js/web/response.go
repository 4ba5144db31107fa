package web

import (
	"net/http"
	"strings"

	"github.com/cocache/cocache/loaders/internal/httpresult"
	"github.com/dop251/goja"

	"github.com/cocache/cocache/loaders/capability"
)

// stateKey is the property that holds the state of a body or of headers. Objects
// that are created in Go cannot have private fields.
var stateKey = goja.NewSymbol("state")

// fetchedKey is the property that leads from a fetched Response to its fetchedBody.
var fetchedKey = goja.NewSymbol("fetched")

func bodyNatives(r *Realm) members {
	return members{"key": stateKey, "load": func(c goja.FunctionCall) goja.Value {
		return r.rt.ToValue(r.rt.NewArrayBuffer(r.load(opaqueOf[*httpresult.Held](c.Argument(0)))))
	}}
}

// load waits for a body that the service has kept.
func (r *Realm) load(held *httpresult.Held) []byte {
	if held == nil {
		panic(r.rt.NewTypeError("the body does not belong to a fetched response"))
	}
	bytes, err := held.Load()
	r.must(err)
	return bytes
}

func responseNatives(r *Realm) members {
	return members{"fetchedPrototype": r.lazyPrototype("response"), "returned": r.newReturned}
}

// newResponse returns a Response whose common members work without running any
// platform script. Using another member installs the class.
func (r *Realm) newResponse(resp capability.FetchResponse, method string, fromContext bool) goja.Value {
	o := r.rt.CreateObject(nil)
	body := &fetchedBody{realm: r, response: o, status: resp.Status, header: resp.Header, bytes: resp.Body, held: resp.Held, null: !hasBody(method, resp.Status)}
	r.put(o, "status", resp.Status)
	r.put(o, "ok", resp.Status >= 200 && resp.Status < 300)
	r.put(o, "url", resp.URL)
	r.put(o, "statusText", resp.StatusText)
	r.put(o, "redirected", resp.Redirected)
	r.put(o, "type", "basic")
	var headers goja.Value
	r.must(o.DefineAccessorProperty("headers", r.rt.ToValue(func(goja.FunctionCall) goja.Value {
		if headers == nil {
			headers = r.newHeaders(resp.Header, fromContext)
		}
		return headers
	}), nil, goja.FLAG_TRUE, goja.FLAG_TRUE))
	for _, reader := range []string{"text", "json", "bytes", "arrayBuffer"} {
		r.put(o, reader, func(goja.FunctionCall) goja.Value { return body.read(reader) })
	}
	r.must(o.DefineAccessorPropertySymbol(stateKey, r.rt.ToValue(body.share), nil, goja.FLAG_TRUE, goja.FLAG_FALSE))
	r.must(o.DefineDataPropertySymbol(fetchedKey, r.newOpaque(body), goja.FLAG_FALSE, goja.FLAG_FALSE, goja.FLAG_FALSE))
	r.must(o.SetSymbol(goja.SymToStringTag, "Response"))
	r.must(o.SetPrototype(r.lazyPrototype("response")))
	return o
}

func hasBody(method string, status int) bool {
	switch status {
	case http.StatusNoContent, http.StatusResetContent, http.StatusNotModified:
		return false
	}
	return !strings.EqualFold(method, http.MethodHead)
}

// fetchedBody is read in Go until the Response class takes it over.
type fetchedBody struct {
	realm      *Realm
	response   *goja.Object
	status     int
	header     http.Header
	bytes      []byte
	held       *httpresult.Held // instead of bytes
	null, used bool
	content    *goja.Object // the Content of body.cjs, once it has been shared
}

func (b *fetchedBody) read(reader string) goja.Value {
	r := b.realm
	if b.used || b.content != nil {
		return r.call(r.require("body").Get("invoke"), b.response, r.rt.ToValue(reader))
	}
	bytes, held := b.bytes, b.held
	b.bytes, b.held, b.used = nil, nil, !b.null
	return r.promise(func() goja.Value {
		if held != nil {
			bytes = r.load(held)
		}
		return r.readBody(bytes, reader)
	})
}

func (b *fetchedBody) share(goja.FunctionCall) goja.Value {
	if r := b.realm; b.content == nil {
		b.content = r.newObject(members{"used": b.used})
		if b.held != nil {
			r.put(b.content, "held", r.newOpaque(b.held))
		} else if !b.null {
			r.put(b.content, "buffer", r.rt.NewArrayBuffer(b.bytes))
		}
	}
	return b.content
}

func (r *Realm) readBody(body []byte, reader string) goja.Value {
	switch reader {
	case "text":
		return r.rt.ToValue(decodeUTF8(body))
	case "json":
		v, err := r.vs.ParseJSON(r.rt.ToValue(decodeUTF8(body)))
		r.must(err)
		return v
	case "bytes":
		return r.vs.NewBytes(body)
	}
	return r.rt.ToValue(r.rt.NewArrayBuffer(body))
}
