package httpcache

// This file counts the entries that are being sent toward the budget for buffers, because a slow
// client keeps its entry in memory.

import (
	"context"
	"net/http"

	"github.com/cocache/cocache/host/internal/api/place"
	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/namespaces/respond"
	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/loaders/httploader/download"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/httpvalue"
)

// claim returns how much a client depends on the entry that was found.
func (x *exchange) claim(m *match, want cache.Want) buffers.Claim {
	switch {
	case x.isHandler: // a new call would need the same room
		return buffers.Essential
	case m.isOwnLoad():
		return buffers.Forced // in place of the copy that the load made
	case want.Held, m.found.Source == cache.FromStale: // the origin must not be asked, or may be down
		return buffers.Essential
	}
	return buffers.Ordinary
}

// hold counts a large entry until the request ends. It reports false if there is no room.
func (x *exchange) hold(m *match, claim buffers.Claim) bool {
	if len(respond.Content(&m.found)) <= buffers.Uncounted || x.r.Method == http.MethodHead {
		return true
	}
	if !respond.Hold(x.w.Holder(), m.Key, &m.found, claim) {
		return false
	}
	m.entry, _ = httploader.EntryOf(m.found.Value, m.found.ContentType)
	return true
}

// largestSocketBuffer is what Linux queues for one connection by default.
const largestSocketBuffer = 4 << 20

// sendBody sends a body of that size from the disk. A full socket buffer halves the CPU time of sendfile, so that is
// counted if three quarters of the budget stay free. Otherwise it is limited, as for largeRelay.
func (x *exchange) sendBody(ctx context.Context, body *download.Reader, size int64) error {
	client, share := place.Of(ctx), x.loader.Config().Buffers
	usesSendfile := x.r.ProtoMajor == 1 && x.r.TLS == nil
	if usesSendfile && size > largestSocketBuffer && takeSpare(share, largestSocketBuffer) {
		defer share.Release(largestSocketBuffer)
		client.UnlimitBuffering()
		if err := body.Send(x.w, 1); err != nil { // the last write then waits until the buffer has drained
			return err
		}
	}
	client.LimitBuffering()
	return body.Send(x.w, 0)
}

func takeSpare(share buffers.Share, bytes int64) bool {
	if share.Budget == nil {
		return true
	}
	used, limit := share.Budget.Usage()
	return used+bytes <= limit/4 && share.Take(bytes, buffers.Ordinary)
}

// serveWithoutRoom answers a request whose entry got no room. The origin answers if it
// may and can. Otherwise the request waits for room, and looks the entry up again.
func (x *exchange) serveWithoutRoom(ctx context.Context, want cache.Want) *problem.Problem {
	if !want.Held && !x.originFailed && !x.isHandler {
		out := &http.Request{Method: x.r.Method, Host: x.request.Host(), Header: x.request.PassedHeader()}
		resp, err := x.send(ctx, out)
		if err == nil && !httpvalue.IsFailure(resp.StatusCode) {
			resp.Reason = httploader.ReasonBufferLimit
			return x.countPass(ctx, resp.Reason, nil, func() error { return x.relayResponse(ctx, "bypass", resp) })
		} else if err == nil {
			resp.Close()
		}
		x.originFailed = true
	}
	if err := x.w.Holder().Wait(ctx); err != nil {
		return problemOf(ctx, err)
	}
	x.awaitedRoom = true
	want.Anew = false
	return x.serveCached(ctx, want)
}
