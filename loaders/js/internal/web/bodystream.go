package web

// This file gives bodies their streams. Installing the stream classes takes longer than all the rest of a typical call,
// and new Response(response.body, response) only passes a stream on. Until something installs them, a body's
// stream is therefore an empty object, which becomes a ReadableStream at that moment.

import (
	"slices"

	"github.com/dop251/goja"

	"github.com/cocache/cocache/loaders/internal/guestresult"
)

// maxUnopened bounds the bodies that a runtime keeps for unopened streams. One more installs the classes.
const maxUnopened = 8

// unopenedStreams are the streams that wait for their class.
type unopenedStreams struct {
	realm *Realm
	// prototype is a proxy of target, which installs the classes when a lookup reaches it.
	prototype, target *goja.Object
	streams           []*goja.Object
	sources           []*content // of streams
}

// find returns the source of an unopened stream, or nil.
func (u *unopenedStreams) find(stream *goja.Object) *content {
	if i := slices.Index(u.streams, stream); i >= 0 {
		return u.sources[i]
	}
	return nil
}

// trap implements proxyHandler.
func (u *unopenedStreams) trap(name string) goja.Value {
	if name != "getPrototypeOf" { // as for instanceof another class
		u.realm.require("streams")
	}
	return nil
}

// streamOf returns the stream of a body, or nil for the null body.
func (r *Realm) streamOf(c *content) *goja.Object {
	if !c.isPresent || c.stream != nil {
		return c.stream
	}
	source := *c
	source.signal = nil
	if u := &r.unopened; r.exports["streams"] == nil && len(u.streams) < maxUnopened {
		if u.prototype == nil {
			u.realm, u.target = r, r.rt.NewObject()
			u.prototype = r.newProxy(u.target, u)
		}
		c.stream = r.rt.CreateObject(u.prototype)
		u.streams, u.sources = append(u.streams, c.stream), append(u.sources, &source)
	} else {
		c.stream = r.openStream(source, goja.Undefined())
	}
	c.bytes, c.held = nil, nil
	return c.stream
}

// openStreams runs when the stream classes have been installed.
func (r *Realm) openStreams() {
	u := &r.unopened
	if u.prototype == nil {
		return
	}
	r.must(u.target.SetPrototype(r.require("streams").Get("ReadableStream").ToObject(r.rt).Get("prototype").ToObject(r.rt)))
	streams, sources := u.streams, u.sources
	u.streams, u.sources = nil, nil
	for i, stream := range streams {
		r.openStream(*sources[i], stream)
	}
}

// openStream returns a ReadableStream of source. That is the unopened one, unless it is undefined.
func (r *Realm) openStream(source content, unopened goja.Value) *goja.Object {
	description := members{"isRead": source.isRead, "held": nil, "load": func(goja.FunctionCall) goja.Value {
		return r.vs.NewBytes(slices.Clone(r.bytesOf(source)))
	}}
	if source.held != nil {
		description["held"] = r.newOpaque(source.held)
	}
	return r.invoke(r.require("body"), "open", r.newObject(description), unopened).ToObject(r.rt)
}

// heldOf returns the body that the service has kept for content that has been taken, or nil.
func (r *Realm) heldOf(c content) *guestresult.Held {
	if c.stream == nil {
		return c.held
	}
	return opaqueOf[*guestresult.Held](r.invoke(r.require("body"), "heldOf", c.stream))
}
