//go:build wasip1

package nethttp

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"runtime"

	"github.com/cocache/cocache/sdk/wasm"
)

// The default transport keeps its type, because libraries assert that.
//
//nolint:gochecknoinits // importing the package is how a loader opts in
func init() {
	if t, ok := http.DefaultTransport.(*http.Transport); ok {
		t.TLSNextProto = map[string]func(string, *tls.Conn) http.RoundTripper{} // or HTTP/2 would register https too
		t.RegisterProtocol("http", Transport{})
		t.RegisterProtocol("https", Transport{})
	}
}

// Transport sends requests through the host. The requests of several goroutines run concurrently.
type Transport struct{}

// RoundTrip implements http.RoundTripper.
func (Transport) RoundTrip(req *http.Request) (*http.Response, error) {
	request, err := convert(req)
	if err = cmp.Or(err, req.Context().Err()); err != nil {
		return nil, err
	}
	pending, err := wasm.StartFetch(request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = pending.Close() }()
	runtime.Gosched() // waiting blocks all goroutines, so the others first get to start their requests
	fetched, err := pending.Response()
	if err != nil {
		return nil, err
	}
	resp := &http.Response{
		Status: fmt.Sprint(fetched.Status, " ", http.StatusText(fetched.Status)), StatusCode: fetched.Status,
		Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1, Header: http.Header{}, Request: req.WithContext(req.Context()),
		Body: io.NopCloser(bytes.NewReader(fetched.Body)), ContentLength: int64(len(fetched.Body)),
	}
	for _, field := range fetched.Header {
		resp.Header.Add(field[0], field[1])
	}
	if final, err := url.Parse(fetched.URL); err == nil {
		resp.Request.URL = final
	}
	return resp, nil
}

// convert reads and closes the body.
func convert(req *http.Request) (request wasm.Request, err error) {
	target := *req.URL
	target.User = nil // http.Client has made an Authorization header of it
	request = wasm.Request{Method: req.Method, URL: target.String()}
	for name, values := range req.Header {
		for _, value := range values {
			request.Header = append(request.Header, [2]string{name, value})
		}
	}
	if req.Body != nil {
		defer func() { _ = req.Body.Close() }()
		request.Body, err = io.ReadAll(req.Body)
	}
	return request, err
}
