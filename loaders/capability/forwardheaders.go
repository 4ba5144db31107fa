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

	"github.com/cocache/cocache/internal/http1"
	"github.com/cocache/cocache/internal/httpfield"
)

// forwardedHeaders are the headers to add, with their secrets filled in.
type forwardedHeaders struct {
	header http.Header
	mask   secretMask
	forms  []bodyForm // of the secrets in a body
	err    error      // why no request can be sent
}

// prepareHeaders returns nil without any. A tenant may store a secret later, so a missing one fails only requests.
func (f *Fetcher) prepareHeaders(templates map[string]string) *forwardedHeaders {
	if len(templates) == 0 || len(f.origins) != 1 {
		return nil
	}
	h, own := &hop{origin: f.origins[0], header: http.Header{}}, new(forwardedHeaders)
	for name, template := range templates {
		h.header.Set(name, template)
	}
	if own.header, own.err = f.expand(h); own.err != nil {
		return own
	}
	for _, template := range templates {
		for _, m := range secretPattern.FindAllStringSubmatch(template, -1) {
			s := f.secrets[m[1]]
			if slices.ContainsFunc(own.mask, func(earlier secret) bool { return earlier.name == s.name }) {
				continue
			}
			value := strings.TrimSpace(s.value) // as the origin receives it
			if len(value) < minMaskLength {
				own.err = fmt.Errorf("secret %s must have at least %d bytes, so that it can be masked in responses; no request is sent until it has a longer value", s.name, minMaskLength)
			}
			own.mask = append(own.mask, newSecret(s.name, value))
			own.forms = append(own.forms, bodyForms(value)...)
		}
	}
	slices.SortFunc(own.mask, func(a, b secret) int { return len(b.value) - len(a.value) }) // one may contain another
	return own
}

// forwardWith is Forward with headers to add.
func (f *Fetcher) forwardWith(ctx context.Context, own *forwardedHeaders, req *http.Request, target string) (*http.Response, error) {
	if own.err != nil {
		return nil, http1.NotSent(own.err)
	}
	header := make(http.Header, len(req.Header)+len(own.header)+1)
	maps.Copy(header, req.Header)
	maps.Copy(header, own.header)
	req.Header = header
	if len(own.mask) == 0 {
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
			values[i] = own.mask.text(value)
		}
		if slices.ContainsFunc(own.mask, func(s secret) bool {
			return len(name) >= len(s.value) && strings.Contains(strings.ToLower(name), strings.ToLower(s.value))
		}) {
			delete(h, name)
		}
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
