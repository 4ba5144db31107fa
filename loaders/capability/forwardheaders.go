package capability

// This file adds FetchConfig.ForwardHeaders to forwarded requests, and keeps their secrets from the
// clients of an origin that repeats them.

import (
	"cmp"
	"compress/gzip"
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
	"github.com/cocache/cocache/loaders/masking"
	"github.com/cocache/cocache/runtime/loader"
)

// forwardedHeaders are the headers to add, with their secrets filled in.
type forwardedHeaders struct {
	header http.Header
	sent   sentSecrets
	echoes *echoes
}

// headersToForward returns the same headers until they have an OAuth token that is replaced. A tenant may store
// a secret later, so a missing one fails only requests.
func (f *Fetcher) headersToForward(ctx context.Context) (*forwardedHeaders, error) {
	if own := f.forwarded.Load(); own != nil {
		if isCurrent, err := own.sent.hasCurrentTokens(ctx); isCurrent || err != nil {
			return own, err
		}
	}
	header, sent, err := f.expand(ctx, &hop{origin: f.origins[0], header: f.forwardTemplates})
	if err != nil {
		return nil, err
	}
	for _, s := range sent {
		if s.mask != MaskOff && len(s.searched.Value) < masking.MinCredentialLength {
			return nil, fmt.Errorf("secret %s must have at least %d bytes, so that it can be masked in responses; "+
				"no request is sent until it has a longer value, or its mask is off", s.name, masking.MinCredentialLength)
		}
	}
	own := &forwardedHeaders{header: header, sent: sent, echoes: &echoes{fetcher: f}}
	if err := own.echoes.note(sent); err != nil {
		return nil, err
	}
	f.forwarded.Store(own)
	return own, nil
}

// forwardWithHeaders is Forward with headers to add. It repeats the request if an OAuth token was refused and replaced,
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
		resp, err := f.forwardWith(ctx, own, req, f.origins[0], target)
		if err != nil {
			return nil, err
		}
		head := FetchResponse{Status: resp.StatusCode, Header: resp.Header, Trailer: resp.Header}
		if !own.sent.reviewTokens(ctx, FetchRequest{Method: req.Method, URL: target}, head, attempt) {
			return resp, nil
		}
		if req = repetitionOf(ctx, req); req == nil {
			return resp, nil
		}
		_ = resp.Body.Close()
	}
}

func (f *Fetcher) forwardWith(ctx context.Context, own *forwardedHeaders, req *http.Request, o origin, target string) (*http.Response, error) {
	header := make(http.Header, len(req.Header)+len(own.header)+1)
	maps.Copy(header, req.Header)
	maps.Copy(header, own.header)
	req.Header = header
	if own.echoes.mask() == nil {
		return f.forward(ctx, req, o, target)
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
		return own.echoes.checkHeader(h, refuseUnmasked)
	}})
	resp, err := f.forward(ctx, req, o, target)
	if err != nil {
		return nil, own.echoes.maskError(err)
	}
	if err := own.maskResponse(ctx, resp); err != nil {
		_ = resp.Body.Close()
		return nil, err
	}
	return resp, nil
}

func (own *forwardedHeaders) maskResponse(ctx context.Context, resp *http.Response) error {
	warn := own.echoes.fetcher.maskWarner(ctx)
	found := func(m masking.Match) error {
		if m.IsMasked {
			warn(m.Secret)
		}
		return refuseUnmasked(m)
	}
	stream := masking.Stream{From: resp.Body, Rules: own.echoes.mask, Found: found}
	body := &maskedBody{Closer: resp.Body, stream: stream, echoes: own.echoes, resp: resp}
	resp.Status = own.echoes.mask().Message(resp.Status)
	if err := cmp.Or(own.echoes.checkHeader(resp.Header, found), own.echoes.checkHeader(resp.Trailer, found)); err != nil {
		return err
	}
	if conn, ok := resp.Body.(io.ReadWriteCloser); ok && resp.StatusCode == http.StatusSwitchingProtocols {
		body.stream.IsInteractive = true
		resp.Body = maskedConn{body, conn}
		return nil
	}
	body.stream.IsInteractive = strings.HasPrefix(resp.Header.Get("Content-Type"), "application/grpc")
	codings := slices.DeleteFunc(slices.Collect(httpfield.Members(resp.Header["Content-Encoding"])), func(name string) bool { return strings.EqualFold(name, "identity") })
	switch coding := strings.ToLower(strings.Join(codings, ",")); coding {
	case "":
	case "gzip", "x-gzip":
		body.stream.From, resp.ContentLength = &gunzipper{from: resp.Body}, -1
		for _, name := range [...]string{"Content-Encoding", "Content-Length", "Content-Md5", "Content-Digest", "Repr-Digest", "Digest"} {
			delete(resp.Header, name)
		}
	default:
		return fmt.Errorf("forward request: the response has the coding %.32q, in which the secrets of loader.http.headers cannot be masked", coding)
	}
	resp.Body = body
	return nil
}

// maskedBody also masks the trailers and the error that end a body.
type maskedBody struct {
	io.Closer
	stream masking.Stream
	echoes *echoes
	resp   *http.Response
}

func (b *maskedBody) Read(p []byte) (int, error) {
	n, err := b.stream.Read(p)
	if err == io.EOF {
		err = cmp.Or(b.echoes.checkHeader(b.resp.Trailer, b.stream.Found), io.EOF)
	}
	if err != nil && err != io.EOF {
		clear(b.resp.Trailer)
		err = b.echoes.maskError(err)
	}
	return n, err
}

// checkHeader masks a header, and returns the first error of found.
func (e *echoes) checkHeader(header map[string][]string, found func(masking.Match) error) (err error) {
	maskHeader(e.mask(), header, func(_ string, m masking.Match) { err = cmp.Or(err, found(m)) })
	return err
}

// refuseUnmasked is CheckResult for a forwarded response, whose request has had every secret that is searched for.
func refuseUnmasked(m masking.Match) error {
	if m.IsMasked {
		return nil
	}
	return loader.Failf("the origin's response contains %s", unmaskedSecret(m.Secret.Name))
}

// maskedConn is the body of an upgrade.
type maskedConn struct {
	*maskedBody
	io.Writer
}

// CloseWrite passes on the end of the client's data.
func (c maskedConn) CloseWrite() error { return closeWrite(c.Writer) }

// gunzipper decodes a body. Unlike gzip.NewReader, creating it does not wait for the body.
type gunzipper struct {
	from    io.Reader
	decoder *gzip.Reader
}

func (g *gunzipper) Read(p []byte) (_ int, err error) {
	if g.decoder == nil {
		if g.decoder, err = gzip.NewReader(g.from); err != nil {
			return 0, err
		}
	}
	return g.decoder.Read(p)
}
