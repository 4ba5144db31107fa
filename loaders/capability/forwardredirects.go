package capability

// This file takes a forwarded request through the redirects that FetchConfig.Redirects allows.

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"strings"

	"github.com/cocache/cocache/internal/net/http1"
	"github.com/cocache/cocache/loaders/masking"
)

const maxForwardedRedirects = 5

// Redirects says where Forward follows a redirect to.
type Redirects struct {
	// Origins have the form of FetchConfig.Origins. The Fetcher's own origin must be listed like any other.
	Origins []string
	// Networks take the place of FetchConfig.Networks for other origins.
	Networks []netip.Prefix
}

var (
	// headersForOtherOrigins are all that another origin gets of a request. Via lets a proxy notice a loop.
	headersForOtherOrigins = []string{"Range", "Accept-Encoding", "Via",
		"If-Range", "If-Match", "If-None-Match", "If-Modified-Since", "If-Unmodified-Since"}
	// headersAboutOrigin are dropped from another origin's response, because a client would apply them to the proxy's host.
	headersAboutOrigin = []string{"Set-Cookie", "Set-Cookie2", "Clear-Site-Data", "Strict-Transport-Security", "Alt-Svc", "Content-Location"}
)

// openRedirectClient creates the Fetcher for other origins. It has its own connections, without the client certificate.
func (f *Fetcher) openRedirectClient(c FetchConfig) (err error) {
	if len(c.Redirects.Origins) == 0 {
		return nil
	}
	client := FetchConfig{Origins: c.Redirects.Origins, Networks: c.Redirects.Networks,
		TLS:   FetchTLS{CAFile: c.TLS.CAFile, Secrets: TLSSecrets{CA: c.TLS.Secrets.CA}},
		Proxy: c.Proxy, Log: c.Log, GuestLog: c.GuestLog, UnderPlan: c.UnderPlan, Stub: c.Stub, Tenant: c.Tenant}
	if authorities, ok := c.Secrets[c.TLS.Secrets.CA]; ok {
		client.Secrets = map[string]FetchSecret{c.TLS.Secrets.CA: authorities}
	}
	if f.redirectClient, err = NewFetcher(client); err != nil {
		return fmt.Errorf("read loader.http.follow-redirects: %w", err)
	}
	return nil
}

// followsRedirects reports whether a request can be repeated at another URL.
func (f *Fetcher) followsRedirects(req *http.Request) bool {
	if f.redirectClient == nil {
		return false
	}
	isRead := req.Method == http.MethodGet || req.Method == http.MethodHead
	return isRead && (req.Body == nil || req.Body == http.NoBody) && req.Header["Upgrade"] == nil
}

// forwardThroughRedirects sends only copies of req, because a transport may still use one when the next has its response.
func (f *Fetcher) forwardThroughRedirects(ctx context.Context, req *http.Request, target string) (*http.Response, error) {
	resp, err := f.forwardToOrigin(ctx, req.Clone(ctx), target)
	if err != nil {
		return nil, err
	}
	from, url := f.origins[0], f.origins[0].String()+target
	leftOrigin := false // a redirect that leads back gets no credentials either
	for followed := 0; ; followed++ {
		next := f.redirectTarget(resp, url)
		if next == nil {
			return resp, nil
		}
		drain(resp.Body)
		_ = resp.Body.Close()
		if followed == maxForwardedRedirects {
			return nil, fetchError(from, fmt.Errorf("redirected more than %d times", maxForwardedRedirects))
		}
		leftOrigin = leftOrigin || next.origin != f.origins[0]
		if resp, err = f.forwardRedirected(ctx, req, resp, next, leftOrigin); err != nil {
			return nil, redirectFailure(err, next)
		}
		from, url = next.origin, next.url
	}
}

// redirectTarget returns where the response for a URL leads, or nil if that is not followed.
func (f *Fetcher) redirectTarget(resp *http.Response, url string) *hop {
	location := resp.Header.Get("Location")
	hadSecret := masking.PlaceholderNames(location) != nil
	if !isRedirect(resp.StatusCode) || location == "" || hadSecret {
		return nil
	}
	base, _ := ParseURL(url, nil) // nil if it is too long, so that a relative location fails
	next, err := f.redirectClient.allowed(location, base, ownHost{})
	if err != nil || !f.redirectClient.origins.match(next.origin) { // a stub allows every origin
		return nil
	}
	return next
}

// forwardRedirected sends the request that a redirect has asked for.
func (f *Fetcher) forwardRedirected(ctx context.Context, first *http.Request, redirect *http.Response, to *hop, leftOrigin bool) (*http.Response, error) {
	target := to.path
	if to.query != "" {
		target += "?" + to.query
	}
	send := func(req *http.Request) (*http.Response, error) {
		req.Response = redirect
		if leftOrigin {
			return f.forwardElsewhere(ctx, req, to.origin, target)
		}
		return f.forwardToOrigin(ctx, req, target)
	}
	resp, err := send(first.Clone(ctx))
	if err != nil || !confirmsOlderFile(first, resp) {
		return resp, err
	}
	_ = resp.Body.Close()
	unconditional := first.Clone(ctx)
	delete(unconditional.Header, "If-Modified-Since")
	return send(unconditional)
}

// confirmsOlderFile reports a 304 for another date than the request's. The redirect may have moved back to an earlier
// file, which has not been modified since that date, but is not the one that the sender has.
func confirmsOlderFile(req *http.Request, resp *http.Response) bool {
	since := req.Header.Get("If-Modified-Since")
	isByDate := since != "" && req.Header["If-None-Match"] == nil
	return isByDate && resp.StatusCode == http.StatusNotModified && resp.Header.Get("Last-Modified") != since
}

// forwardElsewhere sends nothing that tells who asks. It still masks the response, which the origin may have written.
func (f *Fetcher) forwardElsewhere(ctx context.Context, from *http.Request, o origin, target string) (*http.Response, error) {
	req := &http.Request{Method: from.Method, Response: from.Response, Header: http.Header{"User-Agent": defaultAgent, "Accept": defaultAccept}}
	for _, name := range headersForOtherOrigins {
		if values := from.Header[name]; values != nil {
			req.Header[name] = values
		}
	}
	masks := new(forwardedHeaders)
	if own := f.forwarded.Load(); own != nil {
		masks.echoes = own.echoes
	}
	resp, err := f.redirectClient.forwardWith(ctx, masks, req, o, target)
	if err != nil {
		return nil, err
	}
	for _, name := range headersAboutOrigin {
		delete(resp.Header, name)
	}
	return resp, nil
}

// redirectError is the failure of a request after the first.
type redirectError struct {
	text  string
	cause error
}

func (e *redirectError) Error() string { return e.text }
func (e *redirectError) Unwrap() error { return e.cause }

// redirectFailure hides the query, which may be a signature that a malformed response repeats. The result does not
// satisfy http1.WasNotSent, because the origin has seen the client's request.
func redirectFailure(err error, to *hop) error {
	text := "follow a redirect: " + err.Error()
	if to.query != "" {
		text = strings.ReplaceAll(text, to.query, "(query)")
	}
	for http1.WasNotSent(err) {
		err = errors.Unwrap(err)
	}
	return &redirectError{text, err}
}
