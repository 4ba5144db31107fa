package httpcache

// This file relays the responses that are not served from an entry.

import (
	"context"
	"io"
	"log"
	"maps"
	"net/http"
	"net/http/httputil"
	"strconv"
	"sync"

	"github.com/cocache/cocache/host/internal/respond"
	"github.com/cocache/cocache/internal/httploader"
)

// forward sends the request to the origin and streams the response. reason is the fwd parameter of
// Cache-Status (RFC 9211).
func (x *exchange) forward(ctx context.Context, reason string) error {
	if x.r.ContentLength != 0 { // the origin may answer before it has read the body
		_ = http.NewResponseController(x.w).EnableFullDuplex() // HTTP/2 always is
	}
	return x.relay(ctx, reason, func(out *http.Request) (*httploader.Response, error) {
		header := maps.Clone(x.request.Header())
		for _, name := range [...]string{"Connection", "Upgrade", "Te"} { // as ReverseProxy has set them
			if values := out.Header[name]; values != nil {
				header[name] = values
			}
		}
		respond.RestoreETags(header)
		out.Header, out.Host = header, x.request.Host()
		if isSafe(out.Method) {
			return x.send(out.Context(), out)
		}
		return x.write(out)
	})
}

// send makes a request outside a load, and logs a failure as the cache would.
func (x *exchange) send(ctx context.Context, out *http.Request) (*httploader.Response, error) {
	resp, err := x.loader.Send(ctx, out, x.target)
	if err != nil && x.r.Context().Err() == nil {
		x.failed(x.w.LoadContext(), x.request.Key(), err)
	}
	return resp, err
}

// servePrivate relays the response of a load that this request led.
func (x *exchange) servePrivate(ctx context.Context, resp *httploader.Response) error {
	if x.r.Header["Range"] != nil && resp.StatusCode == http.StatusOK { // the load asked for the whole body
		resp.Close()
		return x.forward(ctx, "bypass")
	}
	return x.relayResponse(ctx, "uri-miss", resp)
}

// validate asks the origin whether the entry is also the response to this request. Validations run
// in parallel and store nothing.
func (x *exchange) validate(ctx context.Context, m *match) error {
	out := &http.Request{Method: x.r.Method, Host: x.request.Host(), Header: maps.Clone(x.request.Header())}
	out.Header["If-None-Match"] = []string{m.entry.Get("Etag")}
	resp, err := x.send(ctx, out)
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusNotModified {
		return x.relayResponse(ctx, "stale", resp)
	}
	resp.Close()
	h := x.w.Header()
	for name, values := range resp.Updates() {
		if h[name] == nil {
			h[name] = values
		}
	}
	if h["Age"] == nil {
		h["Age"] = []string{"0"}
	}
	x.serveEntry(m, cacheStatus("stale", http.StatusNotModified))
	return nil
}

func (x *exchange) relayResponse(ctx context.Context, reason string, resp *httploader.Response) error {
	defer resp.Close()
	resp.CloseWith(ctx)
	if x.r.Method == http.MethodHead {
		resp.Body = headBody{resp.Body}
	}
	return x.relay(ctx, reason, func(*http.Request) (*httploader.Response, error) { return resp, nil })
}

// headBody hides the body of a GET from a client that sent HEAD.
type headBody struct{ io.Closer }

func (headBody) Read([]byte) (int, error) { return 0, io.EOF }

// relay streams the response that send returns. ReverseProxy takes care of hop-by-hop headers,
// flushing, trailers, informational responses and upgrades.
func (x *exchange) relay(ctx context.Context, reason string, send func(*http.Request) (*httploader.Response, error)) (failure error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var resp *httploader.Response
	stopWatching := func() {}
	defer func() {
		stopWatching()
		if resp != nil {
			resp.Close()
		}
	}()
	proxy := httputil.ReverseProxy{
		Rewrite: func(*httputil.ProxyRequest) {},
		Transport: roundTripper(func(out *http.Request) (_ *http.Response, err error) {
			if resp, err = send(out); err != nil {
				return nil, err
			}
			if resp.ContentLength < 0 || resp.StatusCode == http.StatusSwitchingProtocols {
				resp.CloseWith(ctx)
				stopWatching = x.w.WatchStream(cancel)
			}
			resp.Header["Cache-Status"] = append(resp.Header["Cache-Status"], cacheStatus(reason, resp.StatusCode))
			return resp.Response, nil
		}),
		ErrorHandler: func(_ http.ResponseWriter, _ *http.Request, err error) { failure = err },
		ErrorLog:     discard,
		BufferPool:   &buffers,
	}
	// ReverseProxy aborts a truncated response only if it believes that it runs under http.Server.
	ctx = context.WithValue(ctx, http.ServerContextKey, true)
	proxy.ServeHTTP(x.w, x.r.WithContext(ctx))
	return failure
}

func cacheStatus(reason string, status int) string {
	return "cocache; fwd=" + reason + "; fwd-status=" + strconv.Itoa(status)
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

var discard = log.New(io.Discard, "", 0)

const bufferSize = 32 << 10

// bufferPool implements httputil.BufferPool.
type bufferPool struct{ pool sync.Pool }

var buffers bufferPool

func (p *bufferPool) Get() []byte {
	if b, ok := p.pool.Get().(*[bufferSize]byte); ok {
		return b[:]
	}
	return make([]byte, bufferSize)
}

func (p *bufferPool) Put(b []byte) { p.pool.Put((*[bufferSize]byte)(b)) }
