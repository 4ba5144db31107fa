package web

// This file has what Request and Response have in common. A body is bytes until a script uses its stream, and
// body.cjs does the work on streams.

import (
	"slices"

	"github.com/dop251/goja"

	"github.com/cocache/cocache/loaders/internal/guestresult"
	"github.com/cocache/cocache/loaders/js/internal/encode"
)

// content is a body. Its zero value is the null body.
type content struct {
	isPresent, isRead bool
	bytes             []byte            // never modified
	held              *guestresult.Held // replaces bytes while the service has them
	isShared          bool              // another body has the same bytes, so a script gets only a copy
	stream            *goja.Object      // replaces both
	signal            *goja.Object      // fails reads once it is aborted
}

// message is the common state of a Request and a Response.
type message struct {
	content       content
	headers       *headers
	headersObject *goja.Object // nil until a script asks for it
}

// bodyOwner is the state of a Request or a Response.
type bodyOwner interface{ common() *message }

func (m *message) common() *message { return m }

// decoder converts the bytes of a body that has been read. It may keep them unless they are shared.
type decoder func(bytes []byte, isShared bool) goja.Value

func bodyMembers() []member {
	reader := func(name string, decoderOf func(r *Realm, this goja.Value) decoder) member {
		return member{name: name, call: func(r *Realm, this goja.Value, _ arguments) any {
			return r.rejecting(func() goja.Value {
				return r.read(&receiver[bodyOwner](r, this, name).common().content, decoderOf(r, this))
			})
		}}
	}
	plain := func(name string) member {
		return reader(name, func(r *Realm, _ goja.Value) decoder { return r.decoder(name) })
	}
	scripted := func(name string) member {
		return reader(name, func(r *Realm, this goja.Value) decoder {
			return func(bytes []byte, _ bool) goja.Value {
				return r.invoke(r.require("body"), name, r.vs.NewBytes(slices.Clone(bytes)), this)
			}
		})
	}
	return []member{
		getter("headers", func(r *Realm, owner bodyOwner) any { return r.headersObject(owner.common()) }),
		getter("bodyUsed", func(r *Realm, owner bodyOwner) any { return r.isUsed(&owner.common().content) }),
		getter("body", func(r *Realm, owner bodyOwner) any { return r.streamOf(&owner.common().content) }),
		plain("text"),
		reader("json", func(r *Realm, _ goja.Value) decoder {
			return func(bytes []byte, _ bool) goja.Value { return r.callJSON("parse", r.rt.ToValue(decodeUTF8(bytes))) }
		}),
		plain("bytes"), plain("arrayBuffer"), scripted("formData"), scripted("blob"),
	}
}

func (r *Realm) decoder(reader string) decoder {
	return func(bytes []byte, isShared bool) goja.Value {
		switch reader {
		case "text":
			return r.rt.ToValue(decodeUTF8(bytes))
		case "json":
			v, err := r.vs.ParseJSON(r.rt.ToValue(decodeUTF8(bytes)))
			r.must(err)
			return v
		}
		if isShared {
			bytes = slices.Clone(bytes)
		}
		if reader == "bytes" {
			return r.vs.NewBytes(bytes)
		}
		return r.rt.ToValue(r.rt.NewArrayBuffer(bytes))
	}
}

// callJSON uses the script's JSON, which it may have patched.
func (r *Realm) callJSON(name string, v goja.Value) goja.Value {
	return r.invoke(dictionary{r.rt.GlobalObject()}.get("JSON").ToObject(r.rt), name, v)
}

func (r *Realm) headersObject(m *message) *goja.Object {
	if m.headersObject == nil {
		m.headersObject = r.newInstance(r.class(headersClass).prototype, m.headers)
	}
	return m.headersObject
}

// extract converts a BodyInit, and returns its default Content-Type.
func (r *Realm) extract(init goja.Value) (_ content, mediaType string) {
	if !isPresent(init) {
		return content{}, ""
	}
	o, isObject := init.(*goja.Object)
	if !isObject {
		return content{isPresent: true, bytes: []byte(r.text(init))}, "text/plain;charset=UTF-8"
	}
	if bytes, ok := encode.Bytes(o); ok {
		return content{isPresent: true, bytes: slices.Clone(bytes)}, ""
	}
	if r.unopened.find(o) != nil || tagOf(o) == "ReadableStream" {
		c := content{isPresent: true, stream: o}
		r.checkUsable(&c)
		return c, ""
	}
	if tagOf(o) == "URLSearchParams" {
		return content{isPresent: true, bytes: []byte(o.String())}, "application/x-www-form-urlencoded;charset=UTF-8"
	}
	converted := r.invoke(r.require("body"), "extract", o).ToObject(r.rt)
	c := content{isPresent: true, isShared: true}
	c.stream, _ = converted.Get("stream").(*goja.Object)
	c.bytes, _ = encode.Bytes(converted.Get("bytes"))
	return c, r.headerValue("content-type", converted.Get("type").String())
}

func (r *Realm) isUsed(c *content) bool {
	if c.isRead || c.stream == nil {
		return c.isRead
	}
	if s := r.unopened.find(c.stream); s != nil {
		return s.isRead
	}
	return dictionary{c.stream}.get("_disturbed").ToBoolean()
}

func (r *Realm) checkUsable(c *content) {
	if r.isUsed(c) {
		panic(r.rt.NewTypeError("the body has already been read"))
	}
	if c.stream != nil && r.unopened.find(c.stream) == nil && (dictionary{c.stream}).get("locked").ToBoolean() {
		panic(r.rt.NewTypeError("the body is locked to a reader"))
	}
}

// take marks a body as used and returns its content. A stream that no script has touched is replaced by its source.
func (r *Realm) take(c *content) content {
	r.checkUsable(c)
	taken := *c
	c.isRead = c.isPresent
	c.bytes, c.held = nil, nil
	if s := r.unopened.find(c.stream); s != nil {
		taken = *s
		taken.signal = c.signal
		*s = content{isRead: true}
	}
	return taken
}

// move is take for content that goes to another body. That body gets a stream of its own.
func (r *Realm) move(c *content) content {
	taken := r.take(c)
	if taken.stream != nil {
		taken.stream = r.invoke(r.require("body"), "move", taken.stream).ToObject(r.rt)
	}
	return taken
}

// tee returns content that can be read independently of the body.
func (r *Realm) tee(c *content) content {
	r.checkUsable(c)
	c.isShared = true
	other := *c
	if c.stream != nil {
		branches := dictionary{r.invoke(c.stream, "tee").ToObject(r.rt)}
		c.stream, other.stream = branches.get("0").ToObject(r.rt), branches.get("1").ToObject(r.rt)
	}
	return other
}

// read consumes a body, and returns a promise of what decode makes of it.
func (r *Realm) read(c *content, decode decoder) goja.Value {
	return r.promise(func() goja.Value { return r.drain(r.take(c), decode) })
}

// drain returns what decode makes of content that has been taken. For a stream, it returns a promise of that.
func (r *Realm) drain(c content, decode decoder) goja.Value {
	if signal := (dictionary{c.signal}); signal.get("aborted").ToBoolean() {
		panic(signal.get("reason"))
	}
	if c.stream == nil {
		return decode(r.bytesOf(c), c.isShared)
	}
	return r.invoke(r.require("body"), "read", c.stream, r.rt.ToValue(func(call goja.FunctionCall) goja.Value {
		return decode(r.byteArgument(call, 0), false)
	}))
}

// bytesOf returns a body that is not a stream. It waits for one that the service has kept.
func (r *Realm) bytesOf(c content) []byte {
	if c.held == nil {
		return c.bytes
	}
	bytes, err := c.held.Load()
	r.must(err)
	return bytes
}
