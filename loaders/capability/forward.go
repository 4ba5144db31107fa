package capability

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"

	"github.com/cocache/cocache/internal/net/http1"
	"github.com/cocache/cocache/internal/net/httpfield"
)

// Forward sends req to the Fetcher's only origin, for a reverse proxy. target is the path and query,
// and replaces req.URL. The address rules, TLS settings and egress proxy apply as in Do. The body
// is not read, and secrets are substituted only in FetchConfig.ForwardHeaders. Redirects are followed only to
// FetchConfig.Redirects. As with http.Client, the response's Request.Response is then the last of them.
func (f *Fetcher) Forward(ctx context.Context, req *http.Request, target string) (*http.Response, error) {
	if len(f.origins) != 1 || !strings.HasPrefix(target, "/") {
		return nil, errors.New("forward request: it needs exactly one origin and an absolute path")
	}
	if f.followsRedirects(req) {
		return f.forwardThroughRedirects(ctx, req, target)
	}
	return f.forwardToOrigin(ctx, req, target)
}

func (f *Fetcher) forwardToOrigin(ctx context.Context, req *http.Request, target string) (*http.Response, error) {
	if len(f.forwardTemplates) > 0 || issuedTokens.hasValid(f.tokenOwner) {
		return f.forwardWithHeaders(ctx, req, target)
	}
	return f.forward(ctx, req, f.origins[0], target)
}

func (f *Fetcher) forward(ctx context.Context, req *http.Request, o origin, target string) (*http.Response, error) {
	proxied := f.pool.proxy.handles(o)
	if proxied && f.pool.h2c {
		return nil, http1.NotSent(errors.New("forward request: loader.http.h2c does not work through an egress proxy"))
	}
	if o.scheme == "https" || f.pool.h2c {
		keepSmallBody(req)
	}
	path, query, hasQuery := strings.Cut(target, "?")
	req.URL = &url.URL{Scheme: o.scheme, Host: strings.TrimSuffix(o.address(), ":"+httpfield.DefaultPort(o.scheme)), RawQuery: query, ForceQuery: hasQuery}
	setPath(req.URL, path, proxied)
	if proxied && o.scheme == "http" { // net/http would otherwise ask the proxy for req.Host, which a client chose
		req.URL.Opaque = "//" + req.URL.Host + path
	}
	if parent, _ := Trace(ctx); parent != "" { // the load's span replaces the client's as the parent
		delete(req.Header, traceHeader)
		delete(req.Header, stateHeader)
	}
	h := &hop{origin: o, method: req.Method}
	ended := f.follow(ctx, h, req.Header)
	sent := f.begin(ctx, h)
	conns := f.pool.acquire()
	defer conns.release() // a connection that is still streaming is closed later, when it is idle
	resp, err := f.pool.roundTrip(ctx, conns, req)
	if err == nil && proxied && resp.StatusCode == http.StatusProxyAuthRequired {
		_ = resp.Body.Close()
		err = f.pool.proxy.refusal(resp.StatusCode)
	}
	if err != nil {
		err = http1.KeepNotSent(err, fetchError(o, f.advise(err, h)))
		if !isAbandoned(ctx) {
			f.counts.add(err)
		}
		sent.End(ctx, 0, err)
		ended(0, err)
		return nil, err
	}
	if req.Response != nil && (resp.Request == nil || resp.Request.Response == nil) { // a stub may not set it
		resp.Request = req
	}
	switch {
	case resp.StatusCode >= http.StatusInternalServerError:
		f.counts.failed.Add(1)
	case resp.ContentLength == 0, http1.IsBuffered(resp.Body), resp.StatusCode == http.StatusSwitchingProtocols:
		f.counts.add(nil)
	default:
		resp.Body = &countedBody{ReadCloser: resp.Body, ctx: ctx, counts: &f.counts}
	}
	sent.End(ctx, resp.StatusCode, nil)
	ended(resp.StatusCode, nil)
	return resp, nil
}

// isAbandoned reports whether the caller has ended a request, for another reason than its timeout.
func isAbandoned(ctx context.Context) bool {
	return ctx.Err() != nil && !errors.Is(context.Cause(ctx), context.DeadlineExceeded)
}

// countedBody counts its request when it ends, because the origin may still break it off.
type countedBody struct {
	io.ReadCloser
	ctx    context.Context
	counts *fetchCounts
	once   sync.Once
}

func (b *countedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	err = endOfBody(b.ctx, err)
	switch {
	case err == nil:
	case err == io.EOF:
		b.count(nil)
	case isAbandoned(b.ctx):
		b.count(nil)
		err = context.Cause(b.ctx) // the transport may report only its effect
	default:
		b.count(err)
	}
	return n, err
}

func (b *countedBody) Close() error {
	b.count(nil)
	return b.ReadCloser.Close()
}

func (b *countedBody) count(err error) { b.once.Do(func() { b.counts.add(err) }) }

// maxKeptBody is the size of the largest request body that Forward can send again.
const maxKeptBody = 64 << 10

// keepSmallBody lets net/http repeat a request that an HTTP/2 server has dropped unprocessed.
func keepSmallBody(req *http.Request) {
	if req.Body == nil || req.GetBody != nil || req.ContentLength <= 0 || req.ContentLength > maxKeptBody || req.Header["Expect"] != nil {
		return
	}
	body, err := io.ReadAll(req.Body)
	_ = req.Body.Close()
	if err != nil { // the transport reports it, as for any other body
		req.Body = io.NopCloser(failedBody{err})
		return
	}
	req.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(body)), nil }
	req.Body, _ = req.GetBody()
}

// repetitionOf returns a copy, because the transport may still be using req. It is nil if the body cannot be sent again.
func repetitionOf(ctx context.Context, req *http.Request) *http.Request {
	req = req.Clone(ctx)
	if req.GetBody != nil {
		req.Body, _ = req.GetBody() // from memory
	} else if req.Body != nil && req.Body != http.NoBody {
		return nil
	}
	return req
}

type failedBody struct{ err error }

func (b failedBody) Read([]byte) (int, error) { return 0, b.err }
