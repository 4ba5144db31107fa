package capability

// This file adds FetchConfig.ForwardHeaders to forwarded requests, and keeps their secrets from the
// clients of an origin that repeats them.

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"slices"
	"strings"

	"github.com/cocache/cocache/internal/net/http1"
	"github.com/cocache/cocache/internal/net/httpfield"
)

// forwardedHeaders are the headers to add, with their secrets filled in.
type forwardedHeaders struct {
	header http.Header
	mask   secretMask
	forms  []bodyForm // of the secrets in a body

	watched *secretSet        // the Fetcher's; may be nil
	tokens  *forwardedHeaders // of watched, when forms was made
}

// successor masks the namespace's OAuth tokens if they have changed, and is nil otherwise. An origin may repeat a
// new token in a response that is still in progress.
func (own *forwardedHeaders) successor() *forwardedHeaders {
	if own.watched == nil {
		return nil
	}
	if tokens := own.watched.current().tokens; tokens != own.tokens {
		return tokens
	}
	return nil
}

// headersToForward returns the same headers until they have an OAuth token that is replaced. A tenant may store
// a secret later, so a missing one fails only requests.
func (f *Fetcher) headersToForward(ctx context.Context) (*forwardedHeaders, error) {
	if own := f.forwarded.Load(); own != nil {
		if isCurrent, err := own.mask.hasCurrentTokens(ctx); isCurrent || err != nil {
			return own, err
		}
	}
	header, mask, err := f.expand(ctx, &hop{origin: f.origins[0], header: f.forwardTemplates})
	if err != nil {
		return nil, err
	}
	watched := f.watched.current()
	own := &forwardedHeaders{header: header, mask: mask, watched: &f.watched, tokens: watched.tokens}
	for _, s := range mask {
		if len(s.core()) < minMaskLength {
			return nil, fmt.Errorf("secret %s must have at least %d bytes, so that it can be masked in responses; no request is sent until it has a longer value", s.name, minMaskLength)
		}
		own.forms = slices.Concat(own.forms, s.forms(), s.encodings())
	}
	for _, s := range watched.secrets {
		if s.isToken() && !slices.ContainsFunc(mask, s.equals) { // an origin may have kept an earlier token
			own.forms = slices.Concat(own.forms, s.forms(), s.encodings())
		}
	}
	f.forwarded.Store(own)
	return own, nil
}

// forwardWithHeaders is Forward with headers to add. After a 401, it repeats the request with a new OAuth token,
// unless the body cannot be sent again.
func (f *Fetcher) forwardWithHeaders(ctx context.Context, req *http.Request, target string) (*http.Response, error) {
	if f.tokenClient != nil {
		keepSmallBody(req)
	}
	for attempt := 1; ; attempt++ {
		own, err := f.headersToForward(ctx)
		if err != nil {
			return nil, http1.NotSent(err)
		}
		resp, err := f.forwardWith(ctx, own, req, target)
		if err != nil || !isUnauthenticated(resp.StatusCode, resp.Header) || attempt > 1 || !own.mask.replaceTokens(ctx) {
			return resp, err
		}
		req = req.Clone(ctx) // the transport may still be using it
		if req.GetBody != nil {
			req.Body, _ = req.GetBody() // from memory
		} else if req.Body != nil && req.Body != http.NoBody {
			return resp, nil
		}
		_ = resp.Body.Close()
	}
}

func (f *Fetcher) forwardWith(ctx context.Context, own *forwardedHeaders, req *http.Request, target string) (*http.Response, error) {
	header := make(http.Header, len(req.Header)+len(own.header)+1)
	maps.Copy(header, req.Header)
	maps.Copy(header, own.header)
	req.Header = header
	if len(own.mask) == 0 && !f.watched.hasValidToken() {
		return f.forward(ctx, req, target)
	}
	if method := strings.ToUpper(req.Method); method == http.MethodTrace || method == "TRACK" { // their purpose is an echo
		return &http.Response{StatusCode: http.StatusNotImplemented, Header: http.Header{}, Body: http.NoBody}, nil
	}
	// A secret could not be recognized in a part of a body, or in a compressed one.
	for _, name := range [...]string{"Range", "If-Range", "Request-Range", "Sec-Websocket-Extensions", "Grpc-Accept-Encoding"} {
		delete(header, name)
	}
	header["Accept-Encoding"] = []string{"identity"}
	// This hook runs before those that ctx already has.
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{Got1xxResponse: func(_ int, h textproto.MIMEHeader) error {
		own.maskHeader(http.Header(h))
		return nil
	}})
	resp, err := f.forward(ctx, req, target)
	if err != nil {
		return nil, own.mask.error(err)
	}
	if err := own.maskResponse(resp); err != nil {
		_ = resp.Body.Close()
		return nil, err
	}
	return resp, nil
}

func (own *forwardedHeaders) maskHeader(h http.Header) {
	for name, values := range h {
		for i, value := range values {
			value = own.mask.text(value)
			masked := []byte(value)
			find([]byte(value), own.forms, func(start, end int) { overwrite(masked[start:end]) })
			values[i] = string(masked)
		}
		if slices.ContainsFunc(own.mask, func(s secret) bool { return s.isInName(name) }) {
			delete(h, name)
		}
	}
	if next := own.successor(); next != nil {
		next.maskHeader(h)
	}
}

func (own *forwardedHeaders) maskResponse(resp *http.Response) error {
	resp.Status = own.mask.text(resp.Status)
	own.maskHeader(resp.Header)
	own.maskHeader(resp.Trailer)
	body := &maskedBody{own: own, resp: resp, from: resp.Body, Closer: resp.Body}
	if conn, ok := resp.Body.(io.ReadWriteCloser); ok && resp.StatusCode == http.StatusSwitchingProtocols {
		body.interactive = true
		resp.Body = maskedConn{body, conn}
		return nil
	}
	body.interactive = strings.HasPrefix(resp.Header.Get("Content-Type"), "application/grpc")
	codings := slices.DeleteFunc(slices.Collect(httpfield.Members(resp.Header["Content-Encoding"])), func(name string) bool { return strings.EqualFold(name, "identity") })
	switch coding := strings.ToLower(strings.Join(codings, ",")); coding {
	case "":
	case "gzip", "x-gzip":
		body.from, resp.ContentLength = &gunzipper{from: resp.Body}, -1
		for _, name := range [...]string{"Content-Encoding", "Content-Length", "Content-Md5", "Content-Digest", "Repr-Digest", "Digest"} {
			delete(resp.Header, name)
		}
	default:
		return fmt.Errorf("forward request: the response has the coding %.32q, in which the secrets of loader.http.headers cannot be masked", coding)
	}
	resp.Body = body
	return nil
}
