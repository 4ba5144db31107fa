package web

import (
	"math"
	"net/http"
	"slices"
	"strings"

	"github.com/dop251/goja"
)

// response is the state of a Response.
type response struct {
	message
	responseHead
}

type responseHead struct {
	status                int
	statusText, kind, url string
	isRedirected          bool
}

func (h *responseHead) isOK() bool { return h.status >= 200 && h.status < 300 }

func newResponseClass() *class {
	return &class{
		name: "Response", length: 2,
		construct: func(r *Realm, prototype *goja.Object, args arguments) *goja.Object {
			return r.responseObject(prototype, r.newResponse(args.at(0), args.at(1), ""))
		},
		statics: []member{
			static("error", 0, func(r *Realm, _ arguments) any {
				return r.plainResponse(&response{message{headers: immutableHeaders(nil)}, responseHead{kind: "error"}})
			}),
			static("redirect", 1, (*Realm).redirectResponse),
			static("json", 2, func(r *Realm, args arguments) any {
				value, init := args.at(0), args.at(1)
				text := r.callJSON("stringify", value)
				if goja.IsUndefined(text) {
					panic(r.rt.NewTypeError("Response.json: cannot serialize a value of type %s", typeOf(value)))
				}
				return r.plainResponse(r.newResponse(text, init, "application/json"))
			}),
		},
		members: slices.Concat([]member{
			getter("status", func(_ *Realm, p *response) any { return p.status }),
			getter("ok", func(_ *Realm, p *response) any { return p.isOK() }),
			getter("statusText", func(_ *Realm, p *response) any { return p.statusText }),
			getter("type", func(_ *Realm, p *response) any { return p.kind }),
			getter("url", func(_ *Realm, p *response) any { return p.url }),
			getter("redirected", func(_ *Realm, p *response) any { return p.isRedirected }),
			{name: "clone", call: (*Realm).cloneResponse},
		}, bodyMembers(), []member{tagMember("Response")}),
	}
}

// newResponse converts the arguments of the constructor. Unless it is empty, mediaType replaces the body's default type.
func (r *Realm) newResponse(body, options goja.Value, mediaType string) *response {
	init := r.dictionary(options, "Response")
	code, statusText, given := init.get("status"), init.get("statusText"), init.get("headers")
	p := &response{responseHead: responseHead{status: statusOf(code, http.StatusOK), kind: "default"}}
	if p.status < 200 || p.status > 599 {
		panic(r.newError("RangeError", "Response: status must be between 200 and 599, got %s", code))
	}
	p.statusText = r.optionalText(statusText, "")
	if strings.ContainsFunc(p.statusText, func(char rune) bool { return char < ' ' && char != '\t' || char == 0x7f || char > 0xff }) {
		panic(r.rt.NewTypeError("Response: statusText contains an invalid character"))
	}
	if isPresent(body) && !allowsBody(p.status) {
		panic(r.rt.NewTypeError("Response: status %d cannot have a body", p.status))
	}
	p.headers = r.headersFrom(given)
	p.headers.setDefault("content-type", mediaType)
	p.content, mediaType = r.extract(body)
	p.headers.setDefault("content-type", mediaType)
	return p
}

// statusOf converts an optional unsigned short of Web IDL.
func statusOf(v goja.Value, initial int) int {
	if goja.IsUndefined(v) {
		return initial
	}
	if n := math.Mod(v.ToNumber().ToFloat(), 1<<16); !math.IsNaN(n) {
		return int(n) & 0xffff
	}
	return 0
}

func allowsBody(status int) bool {
	return status != http.StatusNoContent && status != http.StatusResetContent && status != http.StatusNotModified
}

func (r *Realm) redirectResponse(args arguments) any {
	location, status := r.absoluteURL(r.text(args.at(0))).href, statusOf(args.at(1), http.StatusFound)
	if !slices.Contains([]int{301, 302, 303, 307, 308}, status) {
		panic(r.newError("RangeError", "Response.redirect: %d is not a redirect status", status))
	}
	header := immutableHeaders(http.Header{"Location": {location}})
	return r.plainResponse(&response{message{headers: header}, responseHead{status: status, kind: "default"}})
}

func (r *Realm) cloneResponse(this goja.Value, _ arguments) any {
	p := receiver[*response](r, this, "clone")
	copied := &response{responseHead: p.responseHead}
	given := dictionary{this.ToObject(r.rt)}.get("headers")
	if h := receiver[*headers](r, given, "clone"); h.isImmutable {
		copied.headers, copied.headersObject = h, given.ToObject(r.rt)
	} else {
		copied.headers = h.clone()
	}
	copied.content = r.tee(&p.content)
	return r.plainResponse(copied)
}

func (r *Realm) plainResponse(p *response) *goja.Object {
	return r.responseObject(r.class(responseClass).prototype, p)
}

func (r *Realm) responseObject(prototype *goja.Object, p *response) *goja.Object {
	o := r.newInstance(prototype, p)
	// A copy such as { ...response } gets this property, by which the encoder refuses it.
	r.must(o.DefineDataPropertySymbol(goja.SymToStringTag, o.GetSymbol(goja.SymToStringTag), goja.FLAG_FALSE, goja.FLAG_TRUE, goja.FLAG_TRUE))
	return o
}
