package web

import (
	"context"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"errors"
	"hash"
	"net/http"
	"slices"
	"strings"

	"github.com/dop251/goja"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/js/internal/encode"
)

// maxHeaders limits the header fields of one request.
const maxHeaders = 100

func fetchNatives(r *Realm) members { return members{"fetch": r.globalFetch} }

// ContextFetch implements ctx.fetch. Unlike the global fetch, it refuses to
// convert an arbitrary object into a body, and it throws for invalid arguments
// of a simple request instead of returning a rejected promise.
func (r *Realm) ContextFetch(c goja.FunctionCall) goja.Value {
	return r.fetch(c.Argument(0), c.Argument(1), true)
}

func (r *Realm) globalFetch(c goja.FunctionCall) goja.Value {
	return r.rejecting(func() goja.Value { return r.fetch(c.Argument(0), c.Argument(1), false) })
}

// rejecting returns the promise that start returns, or one that is rejected with what it throws.
func (r *Realm) rejecting(start func() goja.Value) (promise goja.Value) {
	if thrown := r.rt.Try(func() { promise = start() }); thrown != nil {
		return r.promise(func() goja.Value { panic(thrown.Value()) })
	}
	return promise
}

// fetch sends simple requests without making a Request, whose checks are stricter.
func (r *Realm) fetch(input, init goja.Value, fromContext bool) goja.Value {
	if tagOf(input) == "Request" || !isSimple(init, fromContext) {
		return r.rejecting(func() goja.Value { return r.fetchRequest(r.newRequest(input, init), fromContext) })
	}
	req := capability.FetchRequest{URL: input.String(), Header: http.Header{}}
	if o, ok := init.(*goja.Object); ok {
		r.readFetchOptions(o, &req, fromContext)
	} else if isPresent(init) {
		panic(r.rt.NewTypeError("fetch: the options must be an object, got %s", encode.Describe(init)))
	}
	response, _ := r.send(req, fromContext, nil)
	return response
}

// fetchRequest sends a Request, and uses up its body.
func (r *Realm) fetchRequest(q *request, fromContext bool) goja.Value {
	r.applyCacheMode(q)
	r.applyReferrer(q)
	start := func(body []byte) (goja.Value, context.CancelFunc) {
		req := capability.FetchRequest{
			URL: q.url, Method: q.options[methodOption], Header: http.Header{}, Body: body, Redirect: r.redirectMode(q.options[redirectOption]),
		}
		for i, p := range q.headers.pairs() {
			r.checkHeaderCount(i + 1)
			req.Header.Add(p.name, r.headerBytes(p.name, p.value))
		}
		return r.send(req, fromContext, func(received *content) {
			if metadata := q.options[integrityOption]; metadata != "" {
				r.checkIntegrity(r.bytesOf(*received), metadata)
			}
			received.signal = q.signal
		})
	}
	if q.signal == nil && q.content.stream == nil {
		response, _ := start(r.bytesOf(q.content))
		return response
	}
	body := goja.Null()
	if q.content.isPresent {
		body = r.read(&q.content, func(bytes []byte, _ bool) goja.Value { return r.rt.ToValue(r.rt.NewArrayBuffer(bytes)) })
	}
	return r.invoke(r.require("body"), "send", body, r.rt.ToValue(q.signal), r.rt.ToValue(func(c goja.FunctionCall) goja.Value {
		bytes, _ := encode.Bytes(c.Argument(0))
		response, cancel := start(slices.Clone(bytes))
		return r.newObject(members{"response": response, "cancel": func(goja.FunctionCall) goja.Value { cancel(); return goja.Undefined() }})
	}))
}

// isSimple reports whether readFetchOptions can handle all the options.
func isSimple(init goja.Value, fromContext bool) bool {
	o, ok := init.(*goja.Object)
	if !ok {
		return true
	}
	for _, name := range []string{"signal", "cache", "credentials", "dispatcher", "duplex", "integrity", "mode", "priority", "referrer", "referrerPolicy"} {
		if isPresent(o.Get(name)) {
			return false
		}
	}
	body := o.Get("body")
	if _, isBytes := encode.Bytes(body); isBytes || !isPresent(body) || goja.IsString(body) {
		return true
	}
	return fromContext && tagOf(body) == "" // requestBody rejects it
}

// send starts a request. Unless it is nil, received gets the body before the script gets the response.
func (r *Realm) send(req capability.FetchRequest, fromContext bool, received func(*content)) (goja.Value, context.CancelFunc) {
	if !fromContext { // the standard sends one line per name
		for name, values := range req.Header {
			if len(values) > 1 && name != "Cookie" {
				req.Header.Set(name, strings.Join(values, ", "))
			}
		}
	}
	respond := func(resp capability.FetchResponse) goja.Value {
		o, fetched := r.newFetchedResponse(resp, req.Method, fromContext)
		if received != nil {
			received(&fetched.content)
		}
		return o
	}
	if scheme, _, _ := strings.Cut(req.URL, ":"); strings.EqualFold(scheme, "data") {
		return r.promise(func() goja.Value { return respond(r.dataResponse(req.URL)) }), func() {}
	}
	if r.host == nil {
		panic(r.rt.NewTypeError("fetch: this runtime has no network access"))
	}
	return r.host.Fetch(req, respond, func(thrown *goja.Object, err error) {
		// Libraries decide whether to retry by comparing with Node's message.
		if _, network := errors.AsType[*capability.NetworkError](err); network && !fromContext {
			r.put(thrown, "cause", r.newError("Error", "%s", thrown.Get("message")))
			r.put(thrown, "message", "fetch failed")
		}
	})
}

func (r *Realm) readFetchOptions(o *goja.Object, req *capability.FetchRequest, fromContext bool) {
	if method := o.Get("method"); isPresent(method) {
		req.Method = method.String()
	}
	if headers := o.Get("headers"); isPresent(headers) {
		count := 0
		r.eachHeader(headers, func(name, text string) {
			count++
			r.checkHeaderCount(count)
			text = strings.Trim(text, httpWhitespace)
			if !fromContext || !isASCII(text) && tagOf(headers) == "Headers" { // ctx.fetch sends other text as UTF-8
				text = r.headerBytes(name, text)
			}
			req.Header.Add(name, text)
		})
	}
	if body := o.Get("body"); isPresent(body) {
		if !fromContext && slices.Contains([]string{"", http.MethodGet, http.MethodHead}, strings.ToUpper(req.Method)) {
			panic(r.rt.NewTypeError("fetch: a GET or HEAD request cannot have a body"))
		}
		req.Body = r.requestBody(body, req.Header)
	}
	if redirect := o.Get("redirect"); isPresent(redirect) {
		req.Redirect = r.redirectMode(redirect.String())
	}
}

func (r *Realm) checkHeaderCount(count int) {
	if count > maxHeaders {
		r.exceed("TypeError", "fetch: a request can have at most %d headers", maxHeaders)
	}
}

func (r *Realm) redirectMode(mode string) capability.Redirect {
	switch mode {
	case "follow":
		return capability.Follow
	case "manual":
		return capability.Manual
	case "error":
		return capability.Refuse
	}
	panic(r.rt.NewTypeError(`fetch: redirect is %.40q; use "follow", "manual" or "error"`, mode))
}

func (r *Realm) requestBody(v goja.Value, header http.Header) []byte {
	if b, ok := encode.Bytes(v); ok {
		return slices.Clone(b)
	}
	if !goja.IsString(v) {
		panic(r.rt.NewTypeError("ctx.fetch: cannot send %s as the body; serialize it, for example with JSON.stringify", encode.Describe(v)))
	}
	if header.Get("Content-Type") == "" {
		header.Set("Content-Type", "text/plain;charset=UTF-8")
	}
	return []byte(v.String())
}

// dataResponse decodes a data: URL.
func (r *Realm) dataResponse(url string) capability.FetchResponse {
	url, _, _ = strings.Cut(url, "#")
	_, content, _ := strings.Cut(url, ":")
	mediaType, data, ok := strings.Cut(content, ",")
	if !ok {
		panic(r.rt.NewTypeError("fetch: a data: URL needs a comma before its content"))
	}
	body := unescape(data)
	if i := strings.LastIndexByte(mediaType, ';'); i >= 0 && strings.EqualFold(strings.TrimSpace(mediaType[i+1:]), "base64") {
		var err error
		if body, err = decodeBase64(string(body)); err != nil {
			panic(r.rt.NewTypeError("fetch: decode the data: URL: %s", err))
		}
		mediaType = mediaType[:i]
	}
	switch mediaType = strings.TrimSpace(mediaType); {
	case strings.HasPrefix(mediaType, ";"):
		mediaType = "text/plain" + mediaType
	case !strings.Contains(mediaType, "/"):
		mediaType = "text/plain;charset=US-ASCII"
	}
	return capability.FetchResponse{Status: http.StatusOK, StatusText: "OK", URL: url, Header: http.Header{"Content-Type": {mediaType}}, Body: body}
}

// checkIntegrity verifies a body against the strongest digests in Subresource
// Integrity metadata.
func (r *Realm) checkIntegrity(body []byte, metadata string) {
	for _, algorithm := range []struct {
		name string
		hash hash.Hash
	}{{"sha512", sha512.New()}, {"sha384", sha512.New384()}, {"sha256", sha256.New()}} {
		var accepted []string
		for item := range strings.FieldsSeq(metadata) {
			if digest, ok := strings.CutPrefix(item, algorithm.name+"-"); ok {
				digest, _, _ = strings.Cut(digest, "?")
				accepted = append(accepted, strings.TrimRight(digest, "="))
			}
		}
		if len(accepted) == 0 {
			continue
		}
		algorithm.hash.Write(body)
		if !slices.Contains(accepted, base64.RawStdEncoding.EncodeToString(algorithm.hash.Sum(nil))) {
			panic(r.rt.NewTypeError("fetch: the response does not match the %s digest in the integrity option", algorithm.name))
		}
		return
	}
	panic(r.rt.NewTypeError("fetch: the integrity option needs a sha256, sha384 or sha512 digest"))
}

func isPresent(v goja.Value) bool { return v != nil && !goja.IsUndefined(v) && !goja.IsNull(v) }

// tagOf returns an object's Symbol.toStringTag, or "".
func tagOf(v goja.Value) string {
	if o, ok := v.(*goja.Object); ok {
		if tag := o.GetSymbol(goja.SymToStringTag); isPresent(tag) {
			return tag.String()
		}
	}
	return ""
}
