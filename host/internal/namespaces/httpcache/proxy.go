package httpcache

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cocache/cocache/host/internal/api/httpmsg"
	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/internal/net/httpfield"
	"github.com/cocache/cocache/internal/notice"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/diagnosis/outbound"
	"github.com/cocache/cocache/runtime/policy"
)

// Proxy is one version of a namespace. It is also the namespace's directory.Reader.
type Proxy struct {
	// ExpectsHTTPS reports that the proxy listener has TLS or trusted proxies. Set it before the first read.
	ExpectsHTTPS bool

	cache         *cache.Cache
	loader        *httploader.Loader
	namespace     *directory.Namespace
	policy        policy.Policy
	log           *slog.Logger
	warnings      notice.Notice
	passes        *Passes
	cookies       nameCounts        // that cause passes
	credentials   nameCounts        // headers that cause passes
	unlisted      nameCounts        // headers that cause misses; see countUnlisted
	values        headerValues      // see noteVariant
	impliedValues headerValues      // see noteImplied
	recentUse     func() *recentUse // allocates it for the first URL with variants
	isHandler     bool
	observer      cache.Observer // the cache's, which is also told of the origin's failures outside a load

	servesWebDAV atomic.Bool // see noteWebDAV
}

// Configure makes o the options of an HTTP cache whose loader is l. Their Observer must be set.
func Configure(o *cache.Options, l *httploader.Loader) {
	o.HTTP = l
	o.Observer = observer{o.Observer, l}
}

// observer keeps a URL's credentials out of the report of a failed load, and names the loader's timeout in it.
type observer struct {
	cache.Observer
	loader *httploader.Loader
}

func (o observer) LoadFailed(ctx context.Context, key string, err error) {
	timeout, ok := errors.AsType[*cache.LoadTimeoutError](err)
	if ok && timeout.Timeout == o.loader.Config().Timeout { // by default, the cache's timeout and the loader's end together
		err = outbound.KeepNote(err, o.loader.TimeoutError())
	}
	o.Observer.LoadFailed(ctx, o.loader.WithoutCredentials(key), err)
}

// Attach makes a Proxy the Reader, the Invalidator, the Prefixes, the Cache and the HTTP of ns. c is the namespace's
// cache, opened with o after Configure. The Logger of o must be set.
func Attach(ns *directory.Namespace, c *cache.Cache, l *httploader.Loader, o cache.Options, passes *Passes) {
	p := &Proxy{cache: c, passes: passes, loader: l, namespace: ns, policy: c.Policy(), log: o.Logger.With("namespace", ns.Name),
		observer: o.Observer}
	p.isHandler = l.IsHandler()
	p.recentUse = sync.OnceValue(func() *recentUse { return new(recentUse) })
	ns.Reader = p
	ns.Invalidator = p
	ns.Prefixes = p
	ns.HTTP, ns.Local = p, nil
	if ns.Cache != nil { // a handler's namespace may be a versioned cache
		ns.Cache = p
	}
}

// Of returns the Proxy of a namespace, or nil if it has neither an http loader nor a fetch handler.
func Of(ns *directory.Namespace) *Proxy {
	p, _ := ns.HTTP.(*Proxy)
	return p
}

// Client is the listener's side of one request.
type Client interface {
	http.ResponseWriter
	// FromTrustedProxy reports whether the request's forwarding headers can be believed.
	FromTrustedProxy() bool
	// Admit must precede any wait, and may itself wait for memory. A hit does not call it.
	Admit() error
	// AdmitForward is Admit before the origin gets a request for this client alone.
	AdmitForward() error
	// LoadContext returns the context for a read that may load. A hit does not call it.
	LoadContext() context.Context
	// Holder returns what counts the response toward the budget for buffers. A small response does not call it.
	Holder() *buffers.Holder
	// RouteName returns the host and path of the request's route, for messages.
	RouteName() string
	// OtherPaths returns the paths for which an origin may take the request's, if their rules may differ.
	OtherPaths() []string
	// InvalidatedTags returns the tags that the route invalidates if the request is a write.
	InvalidatedTags() []string
	// WatchStream is called when a response of unknown length or an upgrade begins. The listener may
	// call end from any goroutine, to cut it off. stop is called when the response has ended.
	WatchStream(end func()) (stop func())
	// NotCached is told why the response is not cached, for the access log.
	NotCached(httploader.Reason)
	// BrokeOff is called if the origin has failed after the response began.
	BrokeOff()
	// WriteValue answers with what a fetch handler has returned, like a route to any other loader.
	WriteValue(key string, found cache.Lookup, cacheStatus string) *problem.Problem
	// Detached is called if the request was answered from an entry, and no other goroutine can use it or the Client any more.
	Detached()
}

// exchange is one client's request.
type exchange struct {
	*Proxy
	w       Client
	r       *http.Request
	sent    httpfield.Header // of r
	target  string
	request httploader.Request
	relayed *relayed // nil until a response of the origin is relayed
	// uncounted is the reason of a pass whose response has not yet begun.
	uncounted httploader.Reason

	// For the cause of the read.
	load            *cache.Lookup // of a streamed response; may be nil
	manyVariants    string        // see noteVariant
	impliedVariants string        // see noteImplied
	overridesTTL    bool

	detached bool // see Client.Detached

	foundChanged bool // a descriptor's file has changed; see serveFromDisk

	// See serveWithoutRoom.
	awaitedRoom  bool
	originFailed bool
}

// Serve answers a request of any method for target, a path and query. If it returns a problem, it
// has written nothing. It panics with http.ErrAbortHandler if the origin fails in the middle of a body.
// want limits the age of a cached response.
func (p *Proxy) Serve(w Client, r *http.Request, target string, o *httploader.Route, want cache.Want) *problem.Problem {
	x, _ := exchanges.Get().(*exchange)
	sent := httpfield.HeaderOf(w, r)
	*x = exchange{Proxy: p, w: w, r: r, sent: sent, target: target, request: p.loader.NewRequest(r, sent.Names, target, w.FromTrustedProxy(), o)}
	defer x.recycle()
	return x.serve(o, want)
}

func (x *exchange) recycle() {
	if x.detached {
		x.w.Detached()
		*x = exchange{}
		exchanges.Put(x)
	}
}

// exchanges are those of detached requests. They are zero.
var exchanges = sync.Pool{New: func() any { return new(exchange) }}

func (x *exchange) serve(o *httploader.Route, want cache.Want) *problem.Problem {
	r, ctx := x.r, x.r.Context()
	x.overridesTTL = o.TTL.Override > 0
	switch {
	case !x.request.Valid():
		return problem.InvalidRequest("the request target must not contain spaces or control characters")
	case x.request.Looped():
		return &problem.Problem{Status: http.StatusLoopDetected, Code: "loop-detected",
			Detail: "the request has passed through this cache before; loader.http.origin must not lead back to it"}
	}
	if !x.countHop() {
		return nil
	}
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		return x.pass(ctx, httploader.ReasonMethod)
	}
	if reason := x.bypassReason(o); reason != httploader.Cacheable {
		return x.pass(ctx, reason)
	}
	return x.serveCached(ctx, wanted(want, r.Header, o))
}

func problemOf(ctx context.Context, err error) *problem.Problem {
	if err == nil {
		return nil
	}
	if _, ofClient := errors.AsType[*httploader.UploadError](err); !ofClient {
		return problem.OfRead(ctx, err, true)
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return &problem.Problem{Status: http.StatusRequestTimeout, Code: "request-timeout", Close: true,
			Detail: "the request's body arrived too slowly; an upload must advance by 256 KiB per minute"}
	}
	return &problem.Problem{Status: http.StatusBadRequest, Code: "invalid-request", Close: true, Detail: "the request's body is incomplete or malformed"}
}

// bypassReason returns why the response to a GET depends on something that no entry records, or is
// known to be a stream. Otherwise it returns Cacheable.
func (x *exchange) bypassReason(o *httploader.Route) httploader.Reason {
	h := x.r.Header
	if !x.request.IsOrdinary() {
		if reason := reasonOfHeaders(h); reason != httploader.Cacheable {
			return reason
		}
	}
	switch {
	case x.request.HasBypassCookie():
		return httploader.ReasonBypassCookie
	case x.request.HasBypassHeader():
		return httploader.ReasonBypassHeader
	case x.w.OtherPaths() != nil:
		return httploader.ReasonAmbiguousPath
	case x.r.ContentLength != 0:
		return httploader.ReasonRequestBody
	case acceptsOnlyEvents(h["Accept"]):
		return httploader.ReasonEventStream
	case o.ClientReload && httpfield.HasDirective("no-store", h["Cache-Control"]...):
		return httploader.ReasonClientNoStore
	case len(x.request.Key()) > x.policy.Limits.MaxKeyBytes:
		return httploader.ReasonURLTooLong
	}
	return httploader.Cacheable
}

// acceptsOnlyEvents reports whether the response must be an event stream. Otherwise its Content-Type decides.
func acceptsOnlyEvents(accept []string) (only bool) {
	for member := range httpfield.Members(accept) {
		mediaType, _, _ := strings.Cut(member, ";")
		if !strings.EqualFold(strings.TrimSpace(mediaType), "text/event-stream") {
			return false
		}
		only = true
	}
	return only
}

// reasonOfHeaders returns the reason of a header whose presence keeps a request from the cache, or else Cacheable.
func reasonOfHeaders(h http.Header) httploader.Reason {
	for name, values := range h {
		switch name {
		case "Upgrade":
			return httploader.ReasonUpgrade
		case "If-Match", "If-Unmodified-Since":
			return httploader.ReasonPrecondition
		case "X-Http-Method-Override", "X-Http-Method", "X-Method-Override":
			return httploader.ReasonMethodOverride
		case "Range":
			if unit, _, _ := strings.Cut(values[0], "="); !strings.EqualFold(unit, "bytes") {
				return httploader.ReasonRangeUnit
			}
		}
	}
	return httploader.Cacheable
}

// wanted adds a request's Cache-Control header to want. By default a client cannot cause a load.
func wanted(want cache.Want, h http.Header, o *httploader.Route) cache.Want {
	asked := httpmsg.Wanted(h)
	want.Held, want.Anew = asked.Held, o.ClientReload && (asked.Anew || asked.MaxAge == policy.Off)
	return want
}
