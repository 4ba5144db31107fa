//go:build wasip1

package nethttp

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/cocache/cocache/sdk/wasm"
)

// convertRequest reads and closes the body.
func convertRequest(req *http.Request) (wasm.Request, error) {
	defer closeBody(req)
	if req.URL == nil || req.URL.Host == "" {
		return wasm.Request{}, errors.New("http: no Host in request URL")
	}
	origin := originOf(req)
	target := strings.TrimPrefix(req.URL.RequestURI(), origin) // URL.Opaque may repeat the origin
	if err := checkRequest(req, target); err != nil {
		return wasm.Request{}, err
	}
	request := wasm.Request{Method: req.Method, URL: origin + target}
	if req.Host != "" && req.Host != req.URL.Host { // the host refuses any but another spelling of the URL's
		request.Header = append(request.Header, [2]string{"Host", req.Host})
	}
	for name, values := range req.Header {
		if strings.Contains(name, ":") { // the host would take it for the end of the name
			return wasm.Request{}, fmt.Errorf("net/http: invalid header field name %q", name)
		}
		for _, value := range values {
			request.Header = append(request.Header, [2]string{name, value})
		}
	}
	err := unlessCanceled(req, func() (err error) {
		if req.Body != nil {
			request.Body, err = io.ReadAll(req.Body)
		}
		return err
	})
	if err == nil && req.ContentLength > 0 && req.ContentLength != int64(len(request.Body)) {
		err = fmt.Errorf("http: ContentLength=%d with Body length %d", req.ContentLength, len(request.Body))
	}
	return request, err
}

// checkRequest refuses what the host would change or leave out, unless the meaning stays the same. target is the path with the query.
func checkRequest(req *http.Request, target string) error {
	path, _, _ := strings.Cut(target, "?")
	switch {
	case !strings.HasPrefix(path, "/"):
		return unsupported("Request.URL.Opaque with a target other than a path", "set URL.Path")
	case slices.ContainsFunc(strings.Split(path, "/"), isDotSegment):
		return unsupported("Request.URL.Path with a segment . or ..", "resolve it, as URL.JoinPath does")
	case len(req.Trailer) > 0:
		return unsupported("Request.Trailer", "send a header")
	case req.Header.Get("Upgrade") != "":
		return unsupported("the Upgrade header", "it has no sockets")
	}
	return nil
}

func unsupported(field, advice string) error {
	return fmt.Errorf("nethttp: a Wasm loader does not support %s; %s", field, advice)
}

func isDotSegment(segment string) bool {
	segment = strings.ReplaceAll(strings.ToLower(segment), "%2e", ".")
	return segment == "." || segment == ".."
}

// via returns the origins that have redirected to req, so that the host applies its rules on secrets.
func via(req *http.Request) (origins []string) {
	for r := req.Response; r != nil; r = r.Request.Response {
		if r.Request == nil { // a RoundTripper in between has made the response
			return append(origins, "unknown")
		}
		origins = append(origins, originOf(r.Request))
	}
	return origins
}

func originOf(req *http.Request) string { return req.URL.Scheme + "://" + req.URL.Host }

func closeBody(req *http.Request) {
	if req.Body != nil {
		_ = req.Body.Close()
	}
}
