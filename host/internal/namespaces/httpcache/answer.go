package httpcache

// This file answers a request that an entry may suit: from that entry, from the load that the request has
// caused, or else from a request of its own.

import (
	"context"
	"net/http"

	"github.com/cocache/cocache/host/internal/api/httpmsg"
	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/namespaces/respond"
	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/httpvalue"
)

func (x *exchange) serveCached(ctx context.Context, want cache.Want) *problem.Problem {
	m := match{client: x}
	err := x.find(ctx, &x.request, want, &m)
	if m.found.Source != cache.FromL2 && x.request.IsAnonymous() {
		x.passes.visitors.add(adviceFor(&x.request))
	}
	if x.awaitedRoom && (m.verdict != httploader.Usable || m.isAnswered()) && !x.isHandler {
		x.w.Holder().Drop() // the entry has gone meanwhile
	}
	if err == nil && !want.Held && x.loadsAlone(&m) {
		return x.serveAlone(ctx, want, &m)
	}
	return x.answer(ctx, want, &m, "uri-miss", err)
}

// answer acts on the outcome of a read. fwd is that parameter of Cache-Status for a response that is not stored.
func (x *exchange) answer(ctx context.Context, want cache.Want, m *match, fwd string, err error) *problem.Problem {
	switch {
	case m.receiver.isStreaming():
		x.load = new(m.found)
		loaded, _ := httploader.EntryOf(m.found.Value, m.found.ContentType)
		x.noteImplied(m, loaded)
		return x.countPass(ctx, m.streamReason(), err, m.receiver.wait)
	case m.private != nil && x.isHandler:
		return x.serveOwnValue(ctx, want, m, fwd)
	case m.private != nil:
		return x.countPass(ctx, m.private.Reason, err, func() error { return x.relayResponse(ctx, fwd, m.private) })
	case err != nil:
		refused := problemOf(ctx, err)
		if !isGone(refused) {
			x.cache.CountRead(&m.found, err)
		}
		return refused
	case m.verdict == httploader.Usable:
		return x.serveUsable(ctx, want, m)
	case want.Held:
		return x.refuseUncached()
	}
	return x.pass(ctx, m.passReason(&x.request))
}

func (x *exchange) refuseUncached() *problem.Problem {
	x.cache.CountRead(&cache.Lookup{Kind: cache.Unpopulated}, nil)
	return &problem.Problem{Status: http.StatusGatewayTimeout, Code: "not-cached", Detail: "the request has only-if-cached, and no cached response suits it"}
}

// serveAlone answers a request from a load of its own, whose response may replace the entry that was found.
func (x *exchange) serveAlone(ctx context.Context, want cache.Want, found *match) *problem.Problem {
	m, fwd := found.next(), "bypass"
	if x.isHandler { // each of its calls is a load
		fwd = "uri-miss"
	}
	if found.verdict == httploader.Validate && x.request.IsAnonymous() && !httploader.HasConditions(x.r.Header) && x.hold(found, buffers.Ordinary) {
		m.validation, fwd = validationOf(found.found), "stale"
	}
	err := x.readAlone(ctx, &x.request, &m)
	if m.validation != nil && m.private != nil && m.private.StatusCode == http.StatusNotModified {
		m.private.Close()
		if found.entry.Kind == httpvalue.OnDisk {
			return x.serveFromDisk(ctx, want, found, m.private)
		}
		return x.countPass(ctx, httploader.ReasonNoCache, nil, func() error {
			x.serveEntry(found, x.confirm(m.private))
			return nil
		})
	}
	return x.answer(ctx, want, &m, fwd, err)
}

// confirm sets the headers of the 304 that the origin has sent for an entry, and returns the Cache-Status.
func (x *exchange) confirm(confirmation *httploader.Response) string {
	h := x.w.Header()
	for name, values := range confirmation.Updates() {
		if h[name] == nil {
			h[name] = values
		}
	}
	if h["Age"] == nil {
		h["Age"] = []string{"0"}
	}
	return cacheStatus("stale", http.StatusNotModified, httploader.ReasonNoCache.String())
}

// serveUsable answers a request from the entry that suits it.
func (x *exchange) serveUsable(ctx context.Context, want cache.Want, m *match) *problem.Problem {
	if m.entry.Kind == httpvalue.OnDisk {
		return x.serveFromDisk(ctx, want, m, nil)
	}
	if !x.hold(m, x.claim(m, want)) {
		*m = match{} // frees the entry's memory
		return x.serveWithoutRoom(ctx, want)
	}
	if x.originFailed { // a request that has reached the origin is no hit
		return x.countPass(ctx, httploader.ReasonBufferLimit, nil, func() error {
			x.serveEntry(m, "cocache; fwd=bypass; detail="+httploader.ReasonBufferLimit.String())
			return nil
		})
	}
	status := httpmsg.CacheStatus(m.found)
	x.detached = true // a load has its own copy of the request, and calls no receiver after Fill.Finish
	if x.isHandler {
		unwrap(&m.found, m.entry)
		x.cache.CountReadAs(&m.found, nil, x.revise)
		return x.w.WriteValue(m.Key, m.found, status)
	}
	if m.isOwnLoad() {
		x.countUnlisted(m.entry)
		x.noteImplied(m, m.entry)
	}
	x.cache.CountReadAs(&m.found, nil, x.revise)
	x.serveEntry(m, status)
	return nil
}

// pass sends the request to the origin, and stores nothing.
func (x *exchange) pass(ctx context.Context, reason httploader.Reason) *problem.Problem {
	if err := x.w.AdmitForward(); err != nil {
		return problemOf(ctx, err)
	}
	return x.countPass(ctx, reason, nil, func() error { return x.forward(ctx, reason) })
}

func (x *exchange) serveEntry(m *match, status string) {
	respond.Write(x.w, x.r, respond.Value{Namespace: x.namespace, Key: m.Key, Found: m.found, Allow: httploader.Sendable}, status)
}
