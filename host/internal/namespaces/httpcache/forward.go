package httpcache

// This file relays the responses that are not served from an entry.

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httputil"
	"strconv"
	"sync"

	"github.com/cocache/cocache/host/internal/api/place"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/runtime/diagnosis/outbound"
	"github.com/cocache/cocache/runtime/loader"
)

// forward sends the request to the origin and streams the response.
func (x *exchange) forward(ctx context.Context, reason httploader.Reason) error {
	fwd := "bypass"
	switch reason {
	case httploader.ReasonMethod:
		fwd = "method"
	case httploader.ReasonTooManyVariants:
		fwd = "vary-miss"
	}
	if x.r.ContentLength != 0 { // the origin may answer before it has read the body
		_ = http.NewResponseController(x.w).EnableFullDuplex() // HTTP/2 always is
	}
	return x.relay(ctx, fwd, reason, func(out *http.Request) (*httploader.Response, error) {
		header := x.request.PassedHeader()
		for _, name := range [...]string{"Connection", "Upgrade", "Te"} { // as ReverseProxy has set them
			if values := out.Header[name]; values != nil {
				header[name] = values
			}
		}
		out.Header, out.Host = header, x.request.Host()
		if out.Body != nil && x.r.ProtoMajor == 2 {
			// The transport reports the end or failure of a stream only after its pending read of the body.
			// It closes the body to interrupt that read, which ReverseProxy's wrapper would ignore.
			out.Body = x.r.Body
		}
		if IsSafe(out.Method) {
			return x.send(out.Context(), out)
		}
		return x.write(out)
	})
}

// send makes a request outside a load, and logs a failure as the cache would.
func (x *exchange) send(ctx context.Context, out *http.Request) (*httploader.Response, error) {
	ctx, call := outbound.Track(ctx, x.passes.Origins)
	resp, err := x.request.Send(ctx, out, x.target)
	if _, ofOrigin := errors.AsType[*loader.Error](err); ofOrigin && x.r.Context().Err() == nil {
		x.observer.LoadFailed(x.w.LoadContext(), x.request.Key(), call.Annotate(err))
		err = call.Blame(err)
	} else if err == nil && resp.StatusCode >= http.StatusInternalServerError {
		x.observer.LoadFailed(x.w.LoadContext(), x.request.Key(), loader.Failf("the response has status %d", resp.StatusCode))
	} else if err == nil {
		x.noteWebDAV(resp.StatusCode)
	}
	return resp, err
}

// countHop applies Max-Forwards (RFC 9110, section 7.6.2). It reports false if it has answered the request.
func (x *exchange) countHop() bool {
	if x.r.Method != http.MethodOptions && x.r.Method != http.MethodTrace {
		return true
	}
	switch hops, err := strconv.ParseUint(x.r.Header.Get("Max-Forwards"), 10, 63); {
	case err != nil:
	case hops > 0:
		x.r.Header.Set("Max-Forwards", strconv.FormatUint(hops-1, 10))
	case x.r.Method == http.MethodOptions:
		x.w.WriteHeader(http.StatusNoContent)
		return false
	default: // an echo of the request would show its credentials to scripts
		x.w.WriteHeader(http.StatusNotImplemented)
		return false
	}
	return true
}

// relayResponse streams and closes a response that has arrived.
func (x *exchange) relayResponse(ctx context.Context, fwd string, resp *httploader.Response) error {
	defer resp.Close()
	if x.r.Method == http.MethodHead {
		resp.Body = headBody{resp.Body}
	}
	return x.relay(ctx, fwd, resp.Reason, func(out *http.Request) (*httploader.Response, error) {
		resp.CloseWith(out.Context())
		return resp, nil
	})
}

// headBody hides the body of a GET from a client that sent HEAD.
type headBody struct{ io.Closer }

func (headBody) Read([]byte) (int, error) { return 0, io.EOF }

// relay streams the response that send returns. ReverseProxy takes care of hop-by-hop headers,
// flushing, trailers, informational responses and upgrades. fwd is that parameter of Cache-Status (RFC 9211).
// The response must end with the context of the request that send gets.
func (x *exchange) relay(ctx context.Context, fwd string, reason httploader.Reason, send func(*http.Request) (*httploader.Response, error)) (failure error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var resp *httploader.Response
	stopWatching := func() {}
	defer func() {
		stopWatching()
		if resp != nil {
			resp.Close()
		}
	}()
	var proxy httputil.ReverseProxy
	proxy = httputil.ReverseProxy{
		Rewrite: func(*httputil.ProxyRequest) {},
		Transport: roundTripper(func(out *http.Request) (_ *http.Response, err error) {
			if resp, err = send(out); err != nil {
				return nil, err
			}
			if resp.ContentLength < 0 || resp.StatusCode == http.StatusSwitchingProtocols {
				stopWatching = x.w.WatchStream(func() { cancel(errStreamEnded) })
			}
			x.relayed = watch(ctx, place.Of(x.r.Context()), resp.Response)
			if reason == httploader.ReasonCredentials {
				x.relayed.examine(resp.Header, x.request.CredentialCookies())
			}
			if reason != httploader.Cacheable { // otherwise the load is still running, and the reason is not yet known
				x.countReason()
			}
			if resp.ContentLength == 0 { // a flush would keep HTTP/2 from ending the stream with the headers, as a gRPC error must
				proxy.FlushInterval = 0
			}
			detail := "storing"
			if resp.IsDegraded {
				detail = "degraded"
			}
			resp.Header["Cache-Status"] = append(resp.Header["Cache-Status"], cacheStatus(fwd, resp.StatusCode, cmp.Or(reason.String(), detail)))
			return resp.Response, nil
		}),
		ErrorHandler:  func(_ http.ResponseWriter, _ *http.Request, err error) { failure = err },
		ErrorLog:      discard,
		BufferPool:    &copyBuffers,
		FlushInterval: httploader.StreamDelay, // for a body of known length; any other is flushed at once
	}
	// ReverseProxy aborts a truncated response only if it believes that it runs under http.Server.
	ctx = context.WithValue(ctx, http.ServerContextKey, true)
	proxy.ServeHTTP(x.w, x.r.WithContext(ctx))
	return failure
}

func cacheStatus(fwd string, status int, detail string) string {
	return "cocache; fwd=" + fwd + "; fwd-status=" + strconv.Itoa(status) + "; detail=" + detail
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

var discard = log.New(io.Discard, "", 0)

const bufferSize = 32 << 10

// bufferPool implements httputil.BufferPool.
type bufferPool struct{ pool sync.Pool }

var copyBuffers bufferPool

func (p *bufferPool) Get() []byte {
	if b, ok := p.pool.Get().(*[bufferSize]byte); ok {
		return b[:]
	}
	return make([]byte, bufferSize)
}

func (p *bufferPool) Put(b []byte) { p.pool.Put((*[bufferSize]byte)(b)) }
