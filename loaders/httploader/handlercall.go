package httploader

// This file calls a fetch handler. A load does that once, whatever the answer is.

import (
	"context"
	"net/http"
	"strings"
	"time"
	"unsafe"

	"github.com/cocache/cocache/internal/lazyctx"
	"github.com/cocache/cocache/runtime/caller"
	"github.com/cocache/cocache/runtime/httpvalue"
	"github.com/cocache/cocache/runtime/loader"
)

// callHandler returns the options of the script, and its response. That is nil if the result is anything else.
func (d *load) callHandler(ctx context.Context, req loader.Request) (*handlerResponse, loader.Result, error) {
	r := d.request
	req.Key = r.Key()
	req.Previous, req.PreviousContentType, req.Control = "", "", nil
	asked := caller.Request{Origin: r.site.scheme + r.site.host, Target: r.handlerTarget(), HostIsNamed: r.site.isNamed,
		Listed: strings.Join(r.site.names, ","), ListIsKnown: r.site.isVisit || r.site.isTrial}
	ctx = caller.With(ctx, &caller.Caller{Headers: r.site.headers, Request: asked})
	ctx = lazyctx.WithValue(ctx, fillKey{}, nil) // the handler may read the same key in another namespace
	result, err := d.handler.Load(ctx, req)
	value := unsafe.String(unsafe.SliceData(result.Value), len(result.Value))
	if err != nil || httpvalue.MetaOf(value, result.ContentType).Flags != httpvalue.FlagOfHandler {
		return nil, result, err
	}
	if err := httpvalue.Check(value); err != nil { // a worker is not trusted
		return nil, loader.Result{}, loader.Failf("response: %v", err)
	}
	parsed, _ := httpvalue.Parse(value)
	header, now := withoutPublicCookies(httpvalue.RestoreUnstored(parsed.Header())), time.Now()
	delete(header, nonceHeader)
	RelativizeLocation(header, asked.Origin)
	resp := &Response{Response: &http.Response{StatusCode: parsed.Status, Header: header, ContentLength: -1}, sent: now, received: now}
	return &handlerResponse{resp, parsed.Body, parsed.InitialAge}, result, nil
}
