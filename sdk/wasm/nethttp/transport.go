//go:build wasip1

package nethttp

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/cocache/cocache/sdk/wasm"
)

// The default transport keeps its type, because libraries assert that.
//
//nolint:gochecknoinits // importing the package is how a loader opts in
func init() {
	if t, ok := http.DefaultTransport.(*http.Transport); ok {
		t.TLSNextProto = map[string]func(string, *tls.Conn) http.RoundTripper{} // or HTTP/2 would register https too
		t.RegisterProtocol("http", defaultTransport{t})
		t.RegisterProtocol("https", defaultTransport{t})
		t.DialContext = func(context.Context, string, string) (net.Conn, error) { // a clone has lost the protocols
			return nil, errors.New("a Wasm loader has no sockets; use nethttp.Transport in place of an http.Transport")
		}
	}
}

// defaultTransport refuses a TLS configuration, because the host would skip its checks of the origin.
type defaultTransport struct{ settings *http.Transport }

func (d defaultTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	if d.settings.TLSClientConfig != nil && req.URL.Scheme == "https" {
		closeBody(req)
		return nil, unsupported("Transport.TLSClientConfig", "set loader.fetch.tls")
	}
	return Transport{}.RoundTrip(req)
}

// Transport sends requests through the host. While one waits, timers and other goroutines run.
type Transport struct{}

// RoundTrip implements http.RoundTripper. It returns when the whole response has arrived.
func (Transport) RoundTrip(req *http.Request) (*http.Response, error) {
	request, err := convertRequest(req)
	if err != nil {
		return nil, err
	}
	pending, err := wasm.StartFetchWith(request, wasm.FetchOptions{Redirect: wasm.RedirectManual, Via: via(req)})
	if err != nil {
		return nil, err
	}
	defer func() { _ = pending.Close() }()
	file := os.NewFile(pending.Fd(), "request")
	defer func() { _ = file.Close() }() // ends awaitEnd
	if err := unlessCanceled(req, func() error { return awaitEnd(file) }); err != nil {
		return nil, err
	}
	fetched, err := pending.Response()
	if errors.Is(err, wasm.ErrDeadline) {
		return nil, timeoutError{err}
	}
	if err != nil {
		return nil, err
	}
	if accepted := req.Header.Get("Accept-Encoding"); accepted != "" && fetched.Uncompressed {
		if !strings.Contains(accepted, "gzip") {
			return nil, unsupported("an Accept-Encoding header without gzip", "remove it, because the service decodes every body")
		}
		encodeAgain(fetched)
	}
	return convertResponse(fetched, req), nil
}

// encodeAgain serves a program that asks for compression, and so expects to decode the body itself.
func encodeAgain(r *wasm.Response) {
	var body bytes.Buffer
	encoder, _ := gzip.NewWriterLevel(&body, gzip.NoCompression) // nothing fails with a valid level and a Buffer
	_, _ = encoder.Write(r.Body)
	_ = encoder.Close()
	r.Body = body.Bytes()
	r.Uncompressed = false
	r.Header = append(r.Header, [2]string{"Content-Encoding", "gzip"}, [2]string{"Content-Length", strconv.Itoa(body.Len())})
}

// awaitEnd parks the goroutine in Go's network poller, which waits in the host once no goroutine can run.
// It also looks again at growing intervals, because a goroutine that only yields keeps the poller from
// running. signal.Notify starts such a goroutine.
func awaitEnd(file *os.File) error {
	for interval := 5 * time.Millisecond; ; interval += interval / 2 {
		_ = file.SetReadDeadline(time.Now().Add(interval)) // Read reports a closed file too
		_, err := file.Read(make([]byte, 1))
		if errors.Is(err, io.EOF) {
			return nil
		}
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			return errors.New("the load that started the request has ended")
		}
	}
}

// unlessCanceled runs wait, and leaves it behind if the request is canceled first.
func unlessCanceled(req *http.Request, wait func() error) error {
	ctx := req.Context()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	done := make(chan error, 1)
	go func() { done <- wait() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-req.Cancel: //nolint:staticcheck // http.Client and older programs still close it
		if deadline, ok := ctx.Deadline(); ok && !time.Now().Before(deadline) { // the context's timer is due too
			return context.DeadlineExceeded
		}
		return errors.New("net/http: request canceled")
	}
}

// timeoutError keeps the SDK's words, which the host replaces by the cause.
type timeoutError struct{ error }

func (timeoutError) Timeout() bool     { return true }
func (timeoutError) Temporary() bool   { return true }
func (e timeoutError) Unwrap() []error { return []error{e.error, context.DeadlineExceeded} }

func convertResponse(r *wasm.Response, req *http.Request) *http.Response {
	resp := &http.Response{
		Status: strings.TrimSpace(strconv.Itoa(r.Status) + " " + r.StatusText), StatusCode: r.Status,
		Proto:  cmp.Or(r.Proto, "HTTP/1.1"), // the stubs of loader test have none
		Header: header(r.Header), Body: http.NoBody, ContentLength: -1, Uncompressed: r.Uncompressed, Request: req,
	}
	resp.ProtoMajor, resp.ProtoMinor, _ = http.ParseHTTPVersion(resp.Proto)
	if len(r.Body) > 0 {
		resp.Body = io.NopCloser(bytes.NewReader(r.Body))
	}
	if len(r.Trailer) > 0 {
		resp.Trailer = header(r.Trailer)
	}
	if req.Method != http.MethodHead && (r.Status == http.StatusNoContent || r.Status == http.StatusNotModified) {
		resp.ContentLength = 0
	} else if n, err := strconv.ParseInt(resp.Header.Get("Content-Length"), 10, 64); err == nil {
		resp.ContentLength = n
	}
	return resp
}

func header(fields [][2]string) http.Header {
	h := make(http.Header, len(fields))
	for _, field := range fields {
		h.Add(field[0], field[1])
	}
	return h
}
