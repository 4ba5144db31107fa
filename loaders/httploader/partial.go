package httploader

// This file has the loads whose first response is less than the whole one, or is only for their client.

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/cocache/cocache/runtime/httpvalue"
	"github.com/cocache/cocache/runtime/loader"
)

// isWholeRange reports whether r is a 206 with all of a 200. After If-Range, it may lack some headers.
func (r *Response) isWholeRange(request *http.Request) bool {
	return r.StatusCode == http.StatusPartialContent && request.Method == http.MethodGet && request.Header["If-Range"] == nil &&
		r.Header.Get("Content-Range") == fmt.Sprintf("bytes 0-%d/%d", r.ContentLength-1, r.ContentLength)
}

// asReceived undoes the treatment of a 206 as a 200, for the client that asked for the range.
func (d *load) asReceived(resp *Response) *Response {
	if d.wholeRange != nil {
		resp.StatusCode = http.StatusPartialContent
		resp.Header["Content-Range"] = d.wholeRange
	}
	return resp
}

// complete handles a response that depends on the request's method, conditions or range, or on what
// the key leaves out. The client gets it. If it shows that the whole response for the key can be
// stored, a second request fetches that, for which the client does not wait.
func (d *load) complete(ctx context.Context, resp *Response) (loader.Result, error) {
	whole := resp.asWhole()
	plan, status := d.plan(whole), resp.StatusCode
	isLarge := whole.ContentLength > d.config.MaxValueBytes
	mayOmitLifetime := status == http.StatusNotModified || status == http.StatusPreconditionFailed || status == http.StatusRequestedRangeNotSatisfiable
	switch {
	case plan.reason == ReasonNoLifetime && mayOmitLifetime:
		return d.pass(resp, ReasonPartial, 0)
	case plan.reason != Cacheable:
		return d.pass(resp, plan.reason, plan.ttl)
	case plan.meta.Flags&httpvalue.FlagValidate != 0:
		return d.pass(resp, ReasonNoCache, 0)
	case d.leftOut && !plan.suitsAnyRequest():
		return d.pass(resp, ReasonOwnRequest, 0)
	case d.request.audience != anonymous && d.fill.IsPartial():
		return d.pass(resp, ReasonPartial, 0)
	case isLarge && !d.canResume(whole) && d.fill.IsPartial(): // only a client that reads all of it can store it
		return d.pass(resp, ReasonPartial, 0)
	case isLarge && d.fill.method == http.MethodHead && mayWorkOnce(d.request.target): // a GET would use the link up, and keep no body
		return d.pass(resp, ReasonPartial, 0)
	case isLarge && d.describesWhole(resp):
		return d.describeRange(ctx, resp, plan)
	case d.fill.isAlone && (mayOmitLifetime && !plan.stated || !d.mayRequestWhole()):
		return d.pass(resp, ReasonPartial, 0)
	case d.request.audience == unkeyed:
		resp.Reason = ReasonCredentials
	case d.fill.IsPartial():
		resp.Reason = ReasonPartial
	default:
		resp.Reason = ReasonOwnRequest
	}
	resp.unlink()
	d.control.ContinueInBackground()
	d.fill.deliver(resp)
	d.fill.endRead(ErrAnswered)
	d.asSent, d.answers = false, false
	d.isInBackground = true
	return d.storeWhole(ctx)
}

// mayRequestWhole allows the passes of a key one second request per marker. The whole response may be
// uncacheable although theirs never show that, and the origin's load would then double.
func (d *load) mayRequestWhole() bool {
	key, requests := xxhash.Sum64String(d.fill.key), &d.wholeRequests
	if _, isRecent := requests.LoadOrStore(key, nil); isRecent {
		return false
	}
	time.AfterFunc(d.config.PassTTL, func() { requests.Delete(key) })
	return true
}

// asWhole returns what a partial response tells about the whole one. The result has no body.
func (r *Response) asWhole() *Response {
	whole := &http.Response{StatusCode: r.StatusCode, Header: r.Header, ContentLength: r.ContentLength}
	if r.StatusCode == http.StatusPartialContent || r.StatusCode == http.StatusNotModified {
		_, size, _ := strings.Cut(r.Header.Get("Content-Range"), "/")
		whole.StatusCode = http.StatusOK
		whole.ContentLength, _ = strconv.ParseInt(size, 10, 64) // 0 if it is unknown
	}
	return &Response{Response: whole, sent: r.sent, received: r.received, redirects: r.redirects}
}
