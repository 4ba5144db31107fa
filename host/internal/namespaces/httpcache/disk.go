package httpcache

// This file answers a request from a descriptor, whose body comes from the disk and from downloads.

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/cocache/cocache/host/internal/api/httpmsg"
	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/namespaces/respond"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/loaders/httploader/download"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/diagnosis/cause"
	"github.com/cocache/cocache/runtime/diagnosis/outbound"
	"github.com/cocache/cocache/runtime/invalidation"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
)

// serveFromDisk answers a request from the descriptor in m. confirmation is the origin's 304 for it, or nil.
// It sends the head only after the origin has answered for the first missing part, so that a changed file is a miss.
// A range without an end begins with what the disk has, because a player seldom reads as far as that part.
func (x *exchange) serveFromDisk(ctx context.Context, want cache.Want, m *match, confirmation *httploader.Response) *problem.Problem {
	reading, cancel := context.WithCancel(context.WithoutCancel(x.w.LoadContext()))
	defer cancel()
	defer context.AfterFunc(ctx, cancel)()
	reading, call := outbound.Track(reading, x.passes.Origins)
	body := x.request.OpenBody(reading, m.entry, x.invalidator(m.Key))
	defer func() { _ = body.Close() }()

	plan, ok := x.planFromDisk(m, body)
	isOnDisk := ok && body.Select(plan.Span())
	if !isOnDisk {
		reason := x.request.KeptFromDisk(m.entry)
		switch {
		case want.Held:
			return x.refuseUncached()
		case reason != httploader.Cacheable:
			return x.pass(ctx, reason)
		case !ok:
			return x.pass(ctx, httploader.ReasonPartial)
		}
		if err := x.w.Admit(); err != nil {
			return problemOf(ctx, err)
		}
	}
	isOpenRange := plan.Status == http.StatusPartialContent && strings.HasSuffix(x.r.Header.Get("Range"), "-")
	if asksFirst := !isOnDisk && (!isOpenRange || !body.StartsOnDisk()); asksFirst {
		if err := body.Begin(); err != nil {
			_ = body.Close()
			return x.serveWithoutParts(ctx, want, call, err)
		}
	}

	var err error
	defer func() { x.countFromDisk(m, body.UsedOrigin(), confirmation != nil, err) }()
	status := statusFromDisk(m, body.UsedOrigin())
	if confirmation != nil {
		status, x.uncounted = x.confirm(confirmation), httploader.ReasonNoCache
		x.w.NotCached(x.uncounted)
		x.countReason()
	}
	plan.Begin(x.w)
	plan.SetFields()
	plan.Add("Cache-Status", status)
	plan.Send(x.w)
	_, size := plan.Span()
	if size == 0 {
		return nil
	}
	if body.Length() < 0 {
		defer x.w.WatchStream(cancel)()
	}
	if err = x.sendBody(ctx, body, size); err == nil {
		return nil
	}
	if reading.Err() != nil || isOfClient(err) {
		err = nil
		body.Abandon()
	} else {
		x.w.BrokeOff()
		x.observer.LoadFailed(x.w.LoadContext(), x.request.Key(), loader.Failf("the response broke off: %v", err))
	}
	panic(http.ErrAbortHandler) // I52: the client must not take the body for complete
}

// invalidator returns the function that ends the descriptor in key, after its file has changed.
func (p *Proxy) invalidator(key string) func(context.Context) {
	return func(ctx context.Context) {
		p.warn(p.passes.Bill.free(p.cache.InvalidateAll)(invalidation.Unattended(ctx), []string{key})[0].Err)
	}
}

// planFromDisk decides the response. It reports false if the request has a range that only the origin can answer, because
// the body has to be downloaded as a whole, or because several ranges would get all of a large file.
func (x *exchange) planFromDisk(m *match, body *download.Reader) (_ *respond.Plan, ok bool) {
	value := respond.Value{Namespace: x.namespace, Key: m.Key, Found: m.found, Allow: httploader.Sendable, DiskLength: new(body.Length())}
	value.IgnoreRange = !body.CanSeek() && body.OriginIgnoresRanges()
	plan := new(respond.Plan)
	plan.Prepare(x.r.Method, x.sent, value)
	_, size := plan.Span()
	switch asked := x.r.Header.Get("Range"); {
	case size != 0 && strings.Contains(asked, ","):
		return plan, body.OriginIgnoresRanges()
	case body.CanSeek(), size == 0, value.IgnoreRange:
		return plan, true
	case body.Length() < 0:
		return plan, asked == "" || asked == "bytes=0-"
	}
	return plan, size == body.Length()
}

// serveWithoutParts answers a request whose first missing part has failed with err.
func (x *exchange) serveWithoutParts(ctx context.Context, want cache.Want, call *outbound.Call, err error) *problem.Problem {
	hasChanged := errors.Is(err, download.ErrChanged)
	switch refusal, isRefused := errors.AsType[*httploader.PartRefusal](err); {
	case isRefused:
		return x.countPass(ctx, refusal.Response.Reason, nil, func() error { return x.relayResponse(ctx, "partial", refusal.Response) })
	case hasChanged && !x.foundChanged:
		x.foundChanged = true
		want.MaxStale = policy.Off // a copy from stale-ttl would be the same descriptor
		return x.serveCached(ctx, want)
	case hasChanged:
		return x.pass(ctx, httploader.ReasonOutdated)
	case errors.Is(err, download.ErrUnusable):
		return x.pass(ctx, httploader.ReasonPartial)
	case ctx.Err() != nil:
		return problemOf(ctx, ctx.Err())
	}
	x.observer.LoadFailed(x.w.LoadContext(), x.request.Key(), call.Annotate(err))
	err = call.Blame(err)
	x.cache.CountRead(&cache.Lookup{}, err)
	return problemOf(ctx, err)
}

func statusFromDisk(m *match, usedOrigin bool) string {
	switch {
	case m.found.Source == cache.FromLoader:
		return httpmsg.CacheStatus(m.found)
	case !usedOrigin:
		return httpmsg.DiskStatus(m.found)
	}
	return "cocache; fwd=partial; detail=storing"
}

// countFromDisk counts a read when its response has ended. It is a hit only if the origin has had no part in it.
func (x *exchange) countFromDisk(m *match, usedOrigin, isConfirmed bool, broken error) {
	found, revise := m.found, x.revise
	if m.isOwnLoad() {
		x.countUnlisted(m.entry)
		x.noteImplied(m, m.entry)
	}
	var instead cause.Cause
	switch {
	case broken != nil:
		instead, broken = cause.LoaderError, errOriginFailed
	case isConfirmed:
		instead = cause.NotCached.With(httploader.ReasonNoCache.String())
	case usedOrigin && found.Source != cache.FromLoader:
		instead = cause.MissingParts
	}
	if instead != "" {
		found.Source, found.Grace = cache.FromLoader, cache.NoGrace
		revise = func(cause.Cause) cause.Cause { return instead }
	}
	x.cache.CountReadAs(&found, broken, revise)
}
