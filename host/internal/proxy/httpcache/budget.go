package httpcache

// This file counts the entries that are being sent toward the budget for buffers, because a slow
// client keeps its entry in memory.

import (
	"context"
	"net/http"

	"github.com/cocache/cocache/host/problem"
	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/internal/httploader"
	"github.com/cocache/cocache/runtime/cache"
)

// claim returns how much a reader depends on the entry that was found.
func (m *match) claim(want cache.Want) buffers.Claim {
	switch {
	case m.isOwnLoad():
		return buffers.Transferred // from the copy that the load made
	case m.client == nil, want.Held, m.found.Source == cache.FromStale: // the origin cannot stream it, must not be asked, or may be down
		return buffers.Essential
	}
	return buffers.Ordinary
}

// hold counts a large entry until m.release. It reports false if there is no room. awaited is the
// room that the reader has waited for, if any, and the entry takes its place.
func (p *Proxy) hold(m *match, claim buffers.Claim, awaited *buffers.Room) bool {
	defer awaited.Release()
	size := int64(len(m.content()))
	if size <= httploader.UncountedBytes || m.client != nil && m.client.r.Method == http.MethodHead {
		return true
	}
	if size <= awaited.Size() {
		claim = buffers.Transferred
	}
	m.held = p.sending.Hold(m.key, m.content(), claim)
	if m.held == nil {
		return false
	}
	if !m.isBodyOmitted() { // which only this instance's memory has, so all readers share it already
		m.found.Value = m.held.Data
		m.entry, _ = httploader.EntryOf(m.found.Value, m.found.ContentType)
	}
	return true
}

// content returns the form of the entry that has its body.
func (m *match) content() string {
	if m.isBodyOmitted() {
		return m.found.Derived.Gzip
	}
	return m.found.Value
}

func (m *match) isBodyOmitted() bool { return m.found.Derived != nil && m.found.Derived.BodyOmitted }

// release ends Proxy.hold.
func (m *match) release() {
	if m.held != nil {
		m.held.Release()
	}
}

// drop forgets an entry that got no room, so that its memory can be freed. It returns the entry's size.
func (m *match) drop() int64 {
	size := len(m.content())
	*m = match{client: m.client}
	return int64(size)
}

// serveWithoutRoom answers a request whose entry of that size got no room. The origin answers if it
// may and can. Otherwise the request waits for room, and looks the entry up again.
func (x *exchange) serveWithoutRoom(ctx context.Context, want cache.Want, size int64) *problem.Problem {
	if !want.Held && !x.originFailed {
		out := &http.Request{Method: x.r.Method, Host: x.request.Host(), Header: x.request.PassedHeader()}
		resp, err := x.send(ctx, out)
		if err == nil && resp.StatusCode < http.StatusInternalServerError {
			resp.Reason = httploader.ReasonBufferLimit
			return x.countPass(ctx, resp.Reason, nil, func() error { return x.relayResponse(ctx, "bypass", resp) })
		} else if err == nil {
			resp.Close()
		}
		x.originFailed = true
	}
	ctx, end := buffers.EnsureHolder(ctx)
	defer end()
	if err := x.awaited.Grow(ctx, x.sending.Share, size); err != nil {
		return problemOf(ctx, err)
	}
	defer x.awaited.Release()
	want.Anew = false
	return x.serveCached(ctx, want)
}
