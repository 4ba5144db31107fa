package httploader

// This file calls a fetch handler. It gets the client's scheme and host, but code for release 0.5.0 expects
// https://loader.invalid and a request that follows redirects. If a call ends in an error or a loop
// because of that difference, the handler is called again with what it expects, unless it has sent a write.

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"
	"unsafe"

	"github.com/cocache/cocache/internal/caller"
	"github.com/cocache/cocache/internal/httpvalue"
	"github.com/cocache/cocache/internal/net/urlnorm"
	"github.com/cocache/cocache/runtime/loader"
)

// followedRedirects is the nonceHeader of a response that the handler could make only by following redirects.
const followedRedirects = "followed"

// handlerCall is one finished call of a handler.
type handlerCall struct {
	asked  caller.Request
	result loader.Result
	resp   *handlerResponse // nil unless result is a response
	err    error
}

// callHandler returns the options of the script, and its response. That is nil if the result is anything else.
func (d *load) callHandler(ctx context.Context, req loader.Request) (*handlerResponse, loader.Result, error) {
	r := d.request
	req.Key = r.Key()
	// A redirect in place of a page that needed none may lead to a login form, so stale-if-error handles that failure.
	previous, hasPrevious := EntryOf(req.Previous, req.PreviousContentType)
	mayFollow := !hasPrevious || previous.Kind != httpvalue.Complete || previous.Get(nonceHeader) == followedRedirects
	req.Previous, req.PreviousContentType = "", ""
	call := d.callOnce(ctx, req, caller.Request{Origin: r.site.scheme + r.site.host, Target: r.handlerTarget(), HostIsNamed: r.site.isNamed})
	if call.isRepeatable() && r.site.mayBeHTTPS && call.demandsHTTPS() {
		call = d.callWithHTTPS(ctx, req, call)
	}
	lacksOwnHost := call.asked.Fetches.RefusedOwnHost.Load() && call.asked.Origin != caller.StandInOrigin
	if call.isRepeatable() && lacksOwnHost && call.hasFailed(http.StatusBadRequest) {
		call = d.callWithoutHost(ctx, req, call)
	}
	if call.isRepeatable() && mayFollow && call.asked.Fetches.GotRedirect.Load() && call.hasFailed(http.StatusInternalServerError) {
		call = d.callFollowingRedirects(ctx, req, call)
	}
	if call.resp != nil {
		RelativizeLocation(call.resp.Header, call.asked.Origin)
		RelativizeLocation(call.resp.Header, caller.StandInOrigin)
	}
	return call.resp, call.result, call.err
}

func (d *load) callOnce(ctx context.Context, req loader.Request, asked caller.Request) handlerCall {
	asked.Fetches = new(caller.Fetches)
	ctx = caller.With(ctx, &caller.Caller{Headers: d.request.site.headers, Request: asked})
	ctx = context.WithValue(ctx, fillKey{}, nil) // the handler may read the same key in another namespace
	result, err := d.handler.Load(ctx, req)
	call := handlerCall{asked: asked, result: result, err: err}
	value := call.value()
	if err != nil || httpvalue.MetaOf(value, result.ContentType).Flags != httpvalue.FlagOfHandler {
		return call
	}
	if err := httpvalue.Check(value); err != nil { // a worker is not trusted
		return handlerCall{asked: asked, err: loader.Failf("response: %v", err)}
	}
	parsed, _ := httpvalue.Parse(value)
	header, now := withoutPublicCookies(httpvalue.RestoreUnstored(parsed.Header())), time.Now()
	delete(header, nonceHeader)
	resp := &Response{Response: &http.Response{StatusCode: parsed.Status, Header: header, ContentLength: -1}, sent: now, received: now}
	call.resp = &handlerResponse{resp, parsed.Body, parsed.InitialAge}
	return call
}

func (c *handlerCall) value() string {
	return unsafe.String(unsafe.SliceData(c.result.Value), len(c.result.Value))
}

func (c *handlerCall) isRepeatable() bool { return !c.asked.Fetches.HasWritten.Load() }

// hasFailed reports whether the call has ended with an error, or with at least the given status.
func (c *handlerCall) hasFailed(status int) bool {
	return c.err != nil || c.resp != nil && c.resp.StatusCode >= status
}

// demandsHTTPS reports whether the handler redirects to the same path with https, or refuses the request
// without having asked an origin.
func (c *handlerCall) demandsHTTPS() bool {
	if c.resp == nil {
		return false
	}
	switch status := c.resp.StatusCode; {
	case isRedirect(status):
		to, err := url.Parse(c.resp.Header.Get("Location"))
		path := urlnorm.Unescape(pathOf(c.asked.Target))
		return err == nil && to.Scheme == "https" && strings.TrimSuffix(to.Path, "/") == strings.TrimSuffix(path, "/")
	case status == http.StatusBadRequest, status == http.StatusForbidden, status == http.StatusUpgradeRequired:
		return len(c.asked.Fetches.URLs()) == 0
	}
	return false
}

// callWithHTTPS returns the first call if the scheme makes no difference. Its redirect then keeps its absolute URL.
func (d *load) callWithHTTPS(ctx context.Context, req loader.Request, first handlerCall) handlerCall {
	asked := first.asked
	asked.Origin = "https://" + d.request.site.host
	again := d.callOnce(ctx, req, asked)
	hasSameStatus := again.resp != nil && again.resp.StatusCode == first.resp.StatusCode
	if hasSameStatus && again.resp.Header.Get("Location") == first.resp.Header.Get("Location") {
		return first
	}
	if d.config.Warn != nil && !d.schemeWarned.Swap(true) {
		d.config.Warn("the fetch handler refuses or redirects http, and the listener cannot tell a visitor's scheme, so the handler " +
			"is called again with https; to redirect http visitors, give the listener TLS or trusted-proxies")
	}
	return again
}

// callWithoutHost follows a call that could not fetch its own host. A client must not choose a server through
// its Host header, but the code may name the same server. A trial without the client's host tells the two apart.
func (d *load) callWithoutHost(ctx context.Context, req loader.Request, first handlerCall) handlerCall {
	trial := d.callOnce(ctx, req, caller.Request{Origin: caller.StandInOrigin, Target: first.asked.Target, IsTrial: true})
	asked := first.asked
	asked.URLsOfTrial = trial.asked.Fetches.URLs()
	if trial.asked.Fetches.RefusedOwnHost.Load() || len(asked.URLsOfTrial) == 0 {
		return first
	}
	if !strings.Contains(trial.value(), caller.StandInHost) || !trial.isRepeatable() {
		return trial
	}
	again := d.callOnce(ctx, req, asked) // so that its links have the client's host
	if again.asked.Fetches.RefusedOwnHost.Load() {
		return trial
	}
	return again
}

// callFollowingRedirects follows a call that has failed after a redirect, which its code may not have expected.
func (d *load) callFollowingRedirects(ctx context.Context, req loader.Request, first handlerCall) handlerCall {
	asked := first.asked
	asked.FollowsRedirects = true
	again := d.callOnce(ctx, req, asked)
	if again.hasFailed(http.StatusInternalServerError) {
		return first
	}
	d.hasFollowed = true
	return again
}
