package gateway

import (
	"bufio"
	"errors"
	"net"
	"net/http"

	"github.com/cocache/cocache/host/config/routes"
	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/namespaces/access"
	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/host/internal/namespaces/httpcache"
	"github.com/cocache/cocache/host/internal/server/request"
	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/internal/net/httpfield"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/loaders/loadmem"
	"github.com/cocache/cocache/runtime/cache"
)

// exchange is one request. It is also that request's http.ResponseWriter, so that every response
// gets the route's CORS headers and is counted, whoever writes it.
type exchange struct {
	*gateway
	request.Frame

	target     string   // the path and query as the client sent them
	path       string   // that path without dot segments
	otherPaths []string // see OtherPaths
	route      *routes.Route
	client     access.Request[*directory.Namespace]
	namespace  *directory.Namespace
	want       cache.Want // zero unless the request presents a position
	hidesHost  bool       // the route leads to an origin, which gets its own address as Host
	notCached  httploader.Reason
	uncounted  bool   // the response has begun, and is not yet in the namespace's figures
	brokeOff   bool   // the origin has failed in the middle of the body
	refused    bool   // the body is a problem of ours
	detached   bool   // see Detached
	limit      string // the setting of the limit that has refused the request

	fields      httpfield.Writer // the server's, once FieldWriter has offered it
	cacheStatus []string
	bodyBytes   int64

	headerValues [1]string // backs setHeader
}

// NamespaceForClient implements request.Handler. Clients know only URLs.
func (*exchange) NamespaceForClient() string { return "" }

// TextForClient implements request.Handler. The errors that anonymous clients see name no namespace.
func (*exchange) TextForClient(text string) string { return text }

// Buffers implements request.Handler.
func (x *exchange) Buffers() buffers.Share { return x.client.Buffers() }

// Memory implements request.Handler.
func (x *exchange) Memory() loadmem.Share { return x.client.Memory() }

// CountError implements request.Handler.
func (x *exchange) CountError(p *problem.Problem) {
	x.refused = true
	who := access.Client{IsVisitor: true}
	if x.route != nil {
		who.Namespace = x.route.Namespace
	} else {
		who.TenantHost = x.Router.TenantHost(routes.NormalizeHost(x.Request.Host))
	}
	access.CountError(x.Namespaces, who, p)
}

// setHeader sets a response header whose name is in canonical form.
func (x *exchange) setHeader(name, value string) { x.SetHeader(x.headerValues[:], name, value) }

// FieldWriter serves [httpfield.WriterOf], unless WriteHeader has to see the fields of a successful response.
func (x *exchange) FieldWriter() httpfield.Writer {
	if x.route.CORS.Enabled() || len(x.route.LoaderHeaders) > 0 {
		return nil
	}
	x.fields = httpfield.WriterOf(x.Unwrap())
	if x.fields != nil && x.AccessLog {
		return x
	}
	return x.fields
}

// WriteField implements [httpfield.Writer] for a response whose Cache-Status is logged.
func (x *exchange) WriteField(name, value string) {
	if name == "Cache-Status" {
		x.cacheStatus = append(x.cacheStatus, value)
	}
	x.fields.WriteField(name, value)
}

func (x *exchange) WriteHeader(status int) {
	// The server sends its own 100 when the body is first read, which is after the origin's 100.
	if status == http.StatusContinue || status < http.StatusOK && !x.Request.ProtoAtLeast(1, 1) {
		return
	}
	if x.Status() != 0 || status < http.StatusOK {
		x.Frame.WriteHeader(status)
		return
	}
	h := x.Header()
	if _, typed := h["Content-Type"]; !typed && x.fields == nil {
		h["Content-Type"] = nil // a guessed type could turn a download into a page
	}
	if x.route != nil && x.route.CORS.Enabled() {
		x.SetPosition() // so that pages may read it
		x.setCORSHeaders(h)
	}
	if x.route != nil && len(x.route.LoaderHeaders) > 0 {
		markPrivate(h, x.route.LoaderHeaders)
	}
	if x.hidesHost && status >= http.StatusMultipleChoices {
		x.warnOfWrongHost(status, h)
	}
	if x.AccessLog {
		x.cacheStatus = append(x.cacheStatus, h["Cache-Status"]...)
	}
	x.Frame.WriteHeader(status)
	x.Count() // the response may be a stream
	x.uncounted = true
}

// Hijack serves http.ResponseController, for upgrades.
func (x *exchange) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	conn, buffered, err := x.Frame.Hijack()
	if err != nil {
		return nil, nil, err
	}
	x.countResponse(x.Status())
	if count := x.namespace.CountServed; count != nil {
		conn = countedConn{conn, count}
	}
	return conn, buffered, nil
}

// countedConn counts what a client gets after an upgrade.
type countedConn struct {
	net.Conn
	count func(bytes int)
}

func (c countedConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	c.count(n)
	return n, err
}

// CloseWrite passes on the end of the origin's data. ReverseProxy closes the connection if it fails.
func (c countedConn) CloseWrite() error {
	if conn, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return conn.CloseWrite()
	}
	return errors.ErrUnsupported
}

// countEnded counts a response whose outcome is known. One that broke off is a 502, as it would
// have been for the client if it had not yet begun.
func (x *exchange) countEnded() {
	switch {
	case !x.uncounted:
	case x.brokeOff:
		x.countResponse(http.StatusBadGateway)
	default:
		x.countResponse(x.Status())
	}
}

// countResponse adds a response to the figures of the route's namespace.
func (x *exchange) countResponse(status int) {
	if status/100 == 4 && x.limit == "" && !httpcache.IsSafe(x.Request.Method) {
		status = http.StatusBadRequest // a failed sign-in is not a read that was refused
	}
	if x.namespace != nil && x.namespace.CountResponse != nil {
		x.namespace.CountResponse(status, x.limit)
	} else if x.route != nil {
		x.Namespaces.CountResponse(x.route.Namespace, status, x.limit)
	}
}

// RouteName implements httpcache.Client.
func (x *exchange) RouteName() string { return x.route.Host + x.route.Path }

// NotCached implements httpcache.Client.
func (x *exchange) NotCached(reason httploader.Reason) { x.notCached = reason }

// Detached implements httpcache.Client.
func (x *exchange) Detached() { x.detached = true }

// BrokeOff implements httpcache.Client.
func (x *exchange) BrokeOff() { x.brokeOff = true }

func (x *exchange) Write(p []byte) (int, error) {
	x.WriteHeader(http.StatusOK)
	n, err := x.Frame.Write(p)
	x.bodyBytes += int64(n)
	// Over HTTP/2, a write reports 0 bytes if the client closes the stream, even after it has read all of them.
	served := n
	if x.Request.ProtoMajor == 2 && !errors.Is(err, http.ErrBodyNotAllowed) {
		served = len(p)
	}
	x.countServed(served)
	return n, err
}

// countServed adds bytes of the body to a tenant's usage.
func (x *exchange) countServed(bytes int) {
	if !x.refused && x.namespace != nil && x.namespace.CountServed != nil {
		x.namespace.CountServed(bytes)
	}
}

// FlushError serves http.ResponseController.
func (x *exchange) FlushError() error {
	x.WriteHeader(http.StatusOK)
	return http.NewResponseController(x.Unwrap()).Flush()
}
