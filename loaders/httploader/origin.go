package httploader

import (
	"context"
	"errors"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/cocache/cocache/internal/net/http1"
	"github.com/cocache/cocache/internal/net/httpfield"
	"github.com/cocache/cocache/internal/units"
	"github.com/cocache/cocache/runtime/loader"
)

// Response is the origin's answer, with its body unread. It must be closed.
type Response struct {
	*http.Response
	// Reason is why a load does not store the response. It is Cacheable while that is being done.
	Reason Reason
	// IsDegraded reports that the response could be cached, but that the cache does not expect to store it.
	IsDegraded bool
	// Value is set in place of the body if a fetch handler has made the response. It lacks Set-Cookie, which Header has.
	Value []byte

	sent, received time.Time
	redirects      *redirects // nil unless some were followed
	confirmed      *Entry     // whose body it has after a 304; otherwise nil
	cancel         context.CancelCauseFunc
	unlink         func() bool // from the context that ends the response
}

// Send forwards a request for target. The end of ctx closes the response, unless CloseWith replaces
// it. The timeout covers the wait for the response headers, except while the request's body is
// awaited from the client. Errors are *loader.Error, *UploadError, or the context's if that was canceled.
func (l *Loader) Send(ctx context.Context, req *http.Request, target string) (*Response, error) {
	own, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	resp := &Response{sent: time.Now(), cancel: cancel}
	resp.CloseWith(ctx)
	if deadline, ok := ctx.Deadline(); !ok || deadline.Sub(resp.sent) > l.config.Timeout {
		defer l.startTimeout(req, cancel)()
	}
	var err error
	if resp.Response, err = l.fetch.Forward(own, req, target); err != nil {
		err = http1.KeepNotSent(err, l.failure(own, err))
		resp.Close()
		return nil, err
	}
	resp.received = time.Now()
	RelativizeLocation(resp.Header, l.origin)
	if scheme := req.Header.Get("X-Forwarded-Proto"); req.Host == "" && scheme != "" { // the origin may combine it with its own Host
		scheme, _, _ = strings.Cut(scheme, ",")
		_, host, _ := strings.Cut(httpfield.NormalOrigin(l.origin), "://")
		RelativizeLocation(resp.Header, scheme+"://"+host)
	}
	return resp, nil
}

// Send is Loader.Send for a request that r has caused, and applies the rules of r's route to the response.
func (r *Request) Send(ctx context.Context, req *http.Request, target string) (*Response, error) {
	resp, err := r.loader.Send(ctx, req, target)
	if err == nil {
		r.inheritFromRedirects(req, resp)
	}
	if err == nil && r.route.DropSetCookie {
		delete(resp.Header, "Set-Cookie")
		delete(resp.Header, "Set-Cookie2")
	}
	return resp, err
}

// CloseWith makes the end of ctx abort the response, in place of the context that did so before.
func (r *Response) CloseWith(ctx context.Context) {
	if r.unlink != nil {
		r.unlink()
	}
	r.unlink = context.AfterFunc(ctx, func() { r.cancel(ctx.Err()) })
}

// Close releases the connection.
func (r *Response) Close() {
	if r.Value != nil {
		return
	}
	r.unlink()
	r.cancel(nil)                           // first, because closing waits for a pending read
	if r.Response != nil && r.Body != nil { // httputil.ReverseProxy takes the body of an upgrade
		_ = r.Body.Close()
	}
}

// RelativizeLocation keeps a redirect to the origin's own address from leading clients around the cache.
func RelativizeLocation(h http.Header, origin string) {
	for _, name := range [...]string{"Location", "Content-Location"} {
		if values := h[name]; len(values) == 1 {
			if path, ok := cutOrigin(values[0], origin); ok && isAbsolutePath(path) {
				values[0] = path
			}
		}
	}
}

// cutOrigin returns the path, query and fragment of a URL, and whether the URL belongs to origin.
func cutOrigin(url, origin string) (path string, ok bool) {
	if strings.HasPrefix(url, "//") {
		url = origin[:strings.IndexByte(origin, ':')+1] + url
	}
	scheme, rest, _ := strings.Cut(url, "://")
	if end := strings.IndexAny(rest, "/?#"); end >= 0 {
		rest, path = rest[:end], strings.TrimPrefix(rest[end:], "/")
	}
	return "/" + path, httpfield.NormalOrigin(scheme+"://"+rest) == httpfield.NormalOrigin(origin)
}

// isAbsolutePath reports whether a browser would resolve ref on the same host.
func isAbsolutePath(ref string) bool {
	return strings.HasPrefix(ref, "/") && (len(ref) == 1 || !strings.ContainsAny(ref[1:2], "/\\\t"))
}

// TimeoutError returns the error of a request that has exceeded Config.Timeout.
func (l *Loader) TimeoutError() error {
	return &loader.Error{Kind: loader.TimedOut, Limit: loader.LimitTimeout, Value: units.DurationText(l.config.Timeout),
		Message: "the origin did not respond; by default, this limit follows loads.timeout, which the proxy command sets with --timeout"}
}

// failure classifies the error of a request that was made under ctx.
func (l *Loader) failure(ctx context.Context, err error) error {
	cause := context.Cause(ctx)
	network, isNetwork := errors.AsType[net.Error](err)
	limit, isLimit := errors.AsType[*loader.Error](err)
	switch {
	case errors.Is(cause, context.DeadlineExceeded):
		err = l.TimeoutError()
	case cause != nil:
		return cause
	case isLimit:
		err = limit
	case isNetwork && network.Timeout():
		err = &loader.Error{Kind: loader.TimedOut, Message: "could not connect to the origin"} // clients see it, so it names no address
	default:
		err = loader.Failf("%v", err)
	}
	l.tally.Load(err)
	return err
}
