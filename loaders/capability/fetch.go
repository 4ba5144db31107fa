package capability

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/cocache/cocache/internal/caller"
	"github.com/cocache/cocache/loaders/internal/httpresult"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/units"
)

const (
	defaultMaxRequests = 16
	defaultMaxBytes    = 8 << 20
	maxRedirects       = 10
	maxHeaderBytes     = 256 << 10
)

// ErrBadRequest: the guest asked for something that is no HTTP request, such
// as a relative URL or a header that is the host's to set.
var ErrBadRequest = errors.New("bad request")

// errRedirect: the guest asked for redirects to be errors, and met one.
var errRedirect = errors.New(`the response is a redirect and the redirect mode is "error"`)

// FetchConfig is what a namespace's loader may fetch. Its zero value allows
// nothing.
type FetchConfig struct {
	// Origins are scheme://host[:port]; the whole first label of a host may be
	// `*`, which stands for exactly one label.
	Origins []string
	// HandlerOrigin gets a fetch handler's requests for its own host, if Origins has it too. It may be empty.
	HandlerOrigin string
	// Networks are the addresses that may be dialled although they are not
	// public. Link-local and metadata addresses stay refused.
	Networks []netip.Prefix
	// MaxRequests bounds the requests of one load, each redirect that is
	// followed being one; 0 is 16, NoRequests none.
	MaxRequests int
	// MaxBytes bounds the bodies of one load's responses together, after
	// decompression; 0 is 8MiB.
	MaxBytes int64
	// Secrets may be named as {{secret:name}} in header values, query values and
	// the values of a form body.
	Secrets map[string]FetchSecret
	// ForwardHeaders replace those of a request to Forward. Their secrets are masked in its response.
	ForwardHeaders map[string]string
	// TLS adds a private certificate authority or a client certificate.
	TLS FetchTLS
	// Proxy is the egress proxy. Proxy environment variables are ignored.
	Proxy FetchProxy
	// H2C makes requests use HTTP/2 without TLS. All Origins must then have the scheme http.
	H2C bool
	// Log receives warnings. Nil discards them.
	Log *slog.Logger
	// UnderPlan makes errors name the remedies of a tenant that is managed through the admin API.
	UnderPlan bool
	// Stub, if set, answers every request in place of the network, whatever its origin.
	Stub http.RoundTripper
	// Tenant limits the connections of several Fetchers together.
	Tenant Tenant
}

// NoRequests is a MaxRequests of nothing.
const NoRequests = -1

// FetchSecret is a text that the host puts into a guest's request, so that
// the guest need not know it.
type FetchSecret struct {
	Value string
	// Origins are those that may get it, of the form of FetchConfig.Origins;
	// empty stands for every origin that may be fetched.
	Origins []string
	// Params names the query and form parameters in which the secret is
	// substituted. Nil or "*" means all; an empty list restricts it to headers.
	Params []string
}

// Fetcher performs the HTTP requests of one namespace's loader. It keeps
// connections of its own, uses no cookies, and judges each origin,
// also those it is redirected to, and each address that it dials. The zero
// value and nil deny everything.
type Fetcher struct {
	origins     origins
	networks    []netip.Prefix
	maxRequests int
	maxBytes    int64
	secrets     map[string]secret
	forwarded   *forwardedHeaders // may be nil
	underPlan   bool
	pool        *pool
	log         *slog.Logger
	warnOnce    sync.Once // see warnUnexpanded
	counts      fetchCounts

	handlerOrigin string
	lastOwn       atomic.Pointer[parsedOrigin] // see ownHostOf
}

// NewFetcher checks the configuration. Close the Fetcher to let go of its
// idle connections.
func NewFetcher(c FetchConfig) (*Fetcher, error) {
	if c.MaxRequests < NoRequests || c.MaxBytes < 0 {
		return nil, errors.New("create fetcher: MaxRequests and MaxBytes must not be negative")
	}
	allowed, err := parseOrigins(c.Origins)
	if err != nil {
		return nil, fmt.Errorf("read loader.allow.http: %w", err)
	}
	secrets, err := parseSecrets(c.Secrets)
	if err != nil {
		return nil, err
	}
	f := &Fetcher{origins: allowed, secrets: secrets, maxRequests: c.MaxRequests, maxBytes: c.MaxBytes, underPlan: c.UnderPlan}
	f.handlerOrigin = c.HandlerOrigin
	for _, p := range c.Networks {
		f.networks = append(f.networks, unmapPrefix(p))
	}
	if f.maxRequests == 0 {
		f.maxRequests = defaultMaxRequests
	}
	if f.maxBytes == 0 {
		f.maxBytes = defaultMaxBytes
	}
	f.forwarded = f.prepareHeaders(c.ForwardHeaders)
	f.log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	f.pool = &pool{dial: f.newDialer().DialContext, stub: c.Stub, h2c: c.H2C, tenant: c.Tenant}
	if f.pool.tls, err = openTLSFiles(c.TLS, f.log); err != nil {
		return nil, fmt.Errorf("read loader.fetch.tls: %w", err)
	}
	if f.pool.proxy, err = newProxy(c.Proxy, f.judge); err != nil {
		return nil, fmt.Errorf("read loader.fetch.proxy: %w", err)
	}
	if c.Tenant.OriginConnections > 0 {
		c.Tenant.updateAccount(func(a *originAccount) { a.pools[f.pool] = true })
	}
	return f, nil
}

// newDialer judges each address: Control runs after names were resolved and before
// the connection is made, so a name cannot change its address in between.
func (f *Fetcher) newDialer() *net.Dialer {
	return &net.Dialer{Timeout: dialTimeout, Control: func(_, address string, _ syscall.RawConn) error {
		ap, err := netip.ParseAddrPort(address)
		if err != nil {
			return fmt.Errorf("read address %s: %w", address, err)
		}
		return f.judge(ap.Addr())
	}}
}

// Close closes idle connections. Requests under way are not touched; their
// contexts end them.
func (f *Fetcher) Close() error {
	if f != nil && f.pool != nil {
		f.pool.close()
	}
	return nil
}

// Begin is the budget of one load.
func (f *Fetcher) Begin() *FetchBudget { return &FetchBudget{f: f} }

// MemoryReserver accounts for the memory that response bodies occupy.
type MemoryReserver interface {
	// Reserve may block until the bytes are available. An error fails the request.
	Reserve(ctx context.Context, bytes int64) error
}

// BeginReserving is like Begin, and also reserves response bodies from m as they
// are read and decoded. The caller releases them when the load ends.
func (f *Fetcher) BeginReserving(m MemoryReserver) *FetchBudget { return &FetchBudget{f: f, memory: m} }

// FetchBudget counts the requests of one load and the bytes that they bring. It
// may be used by several goroutines at once.
type FetchBudget struct {
	f         *Fetcher
	memory    MemoryReserver // may be nil
	preparing sync.Mutex     // see prepare
	mu        sync.Mutex
	requests  int   // guarded by mu
	bytes     int64 // guarded by mu
	encoded   int64 // guarded by mu; bytes before decompression
}

func (b *FetchBudget) takeRequest() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if most := max(b.f.maxRequests, 0); b.requests >= most {
		return loader.Limitf(loader.LimitHTTPRequests, strconv.Itoa(most), "too many HTTP requests in one call")
	}
	b.requests++
	return nil
}

// takeBytes admits n more bytes of bodies. Encoded bytes are counted separately,
// because they may decode to nothing, and with an allowance for framing.
func (b *FetchBudget) takeBytes(n int64, encoded bool) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	total, allowance := &b.bytes, int64(0)
	if encoded {
		total, allowance = &b.encoded, b.f.maxBytes/64+4<<10
	}
	if *total+n-allowance > b.f.maxBytes {
		return b.overBytes()
	}
	*total += n
	return nil
}

func (b *FetchBudget) overBytes() error {
	return loader.Limitf(loader.LimitHTTPBytes, units.SizeText(b.f.maxBytes), "the response bodies of one call are too large")
}

// Redirect says what to do with an answer that points elsewhere.
type Redirect uint8

const (
	// Follow goes there, when that origin is allowed.
	Follow Redirect = iota
	// Manual hands out the redirecting answer.
	Manual
	// Refuse makes it an error.
	Refuse
)

// FetchRequest is one request of a guest.
type FetchRequest struct {
	// Method is GET when empty.
	Method string
	// URL is absolute, http or https, without user information.
	URL      string
	Header   http.Header
	Body     []byte
	Redirect Redirect
}

// FetchResponse is a whole response.
type FetchResponse struct {
	Status int
	// URL is the one that answered, after redirects.
	URL    string
	Header http.Header
	Body   []byte
	// StatusText is the reason phrase of the status line.
	StatusText string
	// Redirected reports whether at least one redirect was followed.
	Redirected bool
	// Held replaces Body in a JS worker, if the service has kept the body.
	Held *httpresult.Held
}

// NetworkError is a request that produced no usable response: the connection,
// TLS handshake or body decoding failed, or a redirect could not be followed.
type NetworkError struct{ Err error }

func (e *NetworkError) Error() string { return e.Err.Error() }
func (e *NetworkError) Unwrap() error { return e.Err }

// Do performs a request. It fails with ErrDenied when the configuration does
// not allow it, with ErrBadRequest when it is none, with a *loader.Error of
// kind Limited when a limit is hit, and else with a *NetworkError.
func (b *FetchBudget) Do(ctx context.Context, r FetchRequest) (FetchResponse, error) {
	if b.f == nil {
		return FetchResponse{}, &deniedError{what: "fetch", setting: settingHTTP}
	}
	resp, err := b.do(ctx, r)
	b.f.counts.add(err)
	return resp, err
}

func (b *FetchBudget) do(ctx context.Context, r FetchRequest) (FetchResponse, error) {
	if b.f.pool == nil {
		return FetchResponse{}, &deniedError{what: "fetch", setting: settingHTTP}
	}
	h, mask, err := b.prepare(ctx, r)
	if err != nil {
		return FetchResponse{}, err
	}
	for n := 0; ; n++ {
		if err := b.takeRequest(); err != nil {
			return FetchResponse{}, err
		}
		resp, next, err := b.roundTrip(ctx, h, r.Redirect, mask)
		if err != nil || next == nil {
			resp.Redirected = n > 0
			h.hideOrigin(&resp)
			mask.response(&resp)
			return resp, err
		}
		if n == maxRedirects {
			return FetchResponse{}, fetchError(h.origin, fmt.Errorf("redirected more than %d times", maxRedirects))
		}
		h = next
	}
}

// prepare handles one request of a load at a time. Parsing cannot be canceled, so
// many large requests at once would occupy every core beyond the load's deadline.
func (b *FetchBudget) prepare(ctx context.Context, r FetchRequest) (*hop, secretMask, error) {
	b.preparing.Lock()
	defer b.preparing.Unlock()
	if err := ctx.Err(); err != nil {
		return nil, nil, err
	}
	h, err := b.f.firstHop(r, b.f.ownHostOf(caller.RequestOf(ctx)))
	if err != nil {
		return nil, nil, err
	}
	mask, err := b.f.expandParams(ctx, h)
	return h, mask, err
}

// roundTrip sends one hop and answers either a response or the hop to follow.
func (b *FetchBudget) roundTrip(ctx context.Context, h *hop, mode Redirect, mask secretMask) (_ FetchResponse, _ *hop, err error) {
	header, err := b.f.expand(h)
	if err != nil {
		return FetchResponse{}, nil, err
	}
	h.addForwarding(header)
	status, ended := 0, b.f.follow(ctx, h, header)
	sent := b.f.begin(ctx, h)
	defer func() {
		sent.End(ctx, status, transferError(status, err))
		err = mask.error(err)
		ended(status, err)
	}()
	countRequest(ctx, h.origin)
	conns, proxied := b.f.pool.acquire(), b.f.pool.proxy.handles(h.origin)
	defer conns.release()
	resp, err := b.f.pool.roundTrip(ctx, conns, h.request(header, proxied))
	if err != nil {
		return FetchResponse{}, nil, fetchError(h.origin, err)
	}
	status = resp.StatusCode
	defer func() { _ = resp.Body.Close() }()
	if proxied && status == http.StatusProxyAuthRequired {
		return FetchResponse{}, nil, fetchError(h.origin, b.f.pool.proxy.refusal(status))
	}
	if location := resp.Header.Get("Location"); location != "" && isRedirect(resp.StatusCode) && mode != Manual {
		drain(resp.Body)
		if mode == Refuse {
			return FetchResponse{}, nil, fetchError(h.origin, errRedirect)
		}
		next, err := b.f.nextHop(h, resp.StatusCode, location, mask)
		return FetchResponse{}, next, err
	}
	body, err := b.readBody(ctx, resp)
	if err != nil {
		return FetchResponse{}, nil, fetchError(h.origin, err)
	}
	_, reason, _ := strings.Cut(resp.Status, " ")
	return FetchResponse{Status: resp.StatusCode, StatusText: reason, URL: h.url.Href(true), Header: resp.Header, Body: body}, nil, nil
}

// fetchError keeps what a caller can act on and drops the layers of the
// dialler around it.
func fetchError(o origin, err error) error {
	var denied *deniedError
	if errors.As(err, &denied) {
		return denied
	}
	var limit *loader.Error
	if errors.As(err, &limit) {
		return limit
	}
	if errors.As(err, new(x509.UnknownAuthorityError)) {
		err = fmt.Errorf("%w; set loader.fetch.tls.ca-file to trust a private CA", err)
	}
	return &NetworkError{fmt.Errorf("fetch %s: %w", o, err)}
}
