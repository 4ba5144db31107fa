package web

import (
	"bytes"
	"net/http"
	"strings"

	"github.com/dop251/goja"

	"github.com/cocache/cocache/loaders/capability"
)

// contentKey is the property that holds a body's Content; see body.cjs.
var contentKey = goja.NewSymbol("content")

func bodyNatives(*Realm) members { return members{"key": contentKey} }

func responseNatives(r *Realm) members {
	return members{"fetchedPrototype": r.lazyPrototype("response")}
}

// newResponse returns a Response whose common members work without running any
// platform script. Using another member installs the class.
func (r *Realm) newResponse(resp capability.FetchResponse, method string, fromContext bool) goja.Value {
	o, content := r.rt.CreateObject(nil), r.rt.CreateObject(nil)
	if hasBody(method, resp.Status) {
		r.put(content, "buffer", r.rt.NewArrayBuffer(resp.Body))
	}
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
		r.put(o, reader, func(goja.FunctionCall) goja.Value {
			if isPresent(content.Get("stream")) || isPresent(content.Get("used")) || isPresent(content.Get("signal")) {
				return r.call(r.require("body").Get("invoke"), o, r.rt.ToValue(reader))
			}
			r.put(content, "used", isPresent(content.Get("buffer")))
			return r.promise(func() goja.Value { return r.readBody(resp.Body, reader) })
		})
	}
	r.must(o.SetSymbol(contentKey, content))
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

func (r *Realm) readBody(body []byte, reader string) goja.Value {
	switch reader {
	case "text":
		return r.rt.ToValue(decodeUTF8(body))
	case "json":
		v, err := r.vs.ParseJSON(r.rt.ToValue(decodeUTF8(body)))
		r.must(err)
		return v
	}
	if r.exports["response"] != nil { // a clone may share the buffer
		body = bytes.Clone(body)
	}
	if reader == "bytes" {
		return r.vs.NewBytes(body)
	}
	return r.rt.ToValue(r.rt.NewArrayBuffer(body))
}
