// Package httpcache serves a namespace with the built-in http loader as a shared HTTP cache. Package
// internal/httploader has the rules for what is stored. This package looks entries up, sends what
// cannot be cached to the origin, and invalidates after writes.
package httpcache

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"strings"

	"github.com/cocache/cocache/host/directory"
	"github.com/cocache/cocache/host/httpapi/caching"
	"github.com/cocache/cocache/host/internal/respond"
	"github.com/cocache/cocache/host/problem"
	"github.com/cocache/cocache/internal/httpfield"
	"github.com/cocache/cocache/internal/httploader"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/notice"
	"github.com/cocache/cocache/runtime/policy"
)

// Proxy is one version of a namespace. It is also the namespace's directory.Reader.
type Proxy struct {
	cache     *cache.Cache
	loader    *httploader.Loader
	namespace *directory.Namespace
	policy    policy.Policy
	log       *slog.Logger
	warnings  notice.Notice
	failed    func(ctx context.Context, key string, err error) // logs a failure of the origin outside a load
}

// Configure adapts the options of a cache whose loader is l.
func Configure(o *cache.Options, l *httploader.Loader) {
	caused := o.Caused
	o.GraceOf = l.GraceOf
	o.Caused = func(background, reader context.Context) context.Context {
		if caused != nil {
			background = caused(background, reader)
		}
		return httploader.InheritFill(background, reader)
	}
}

// Attach makes a Proxy the Reader, the Invalidator and the Prefixes of ns. c is the namespace's cache,
// opened with o after Configure. The Logger, Failed and LoadFailed of o must be set.
func Attach(ns *directory.Namespace, c *cache.Cache, l *httploader.Loader, o cache.Options) {
	p := &Proxy{cache: c, loader: l, namespace: ns, policy: c.Policy(), log: o.Logger.With("namespace", ns.Name),
		failed: func(ctx context.Context, key string, err error) {
			o.Failed(err)
			o.LoadFailed(ctx, key, err)
		}}
	ns.Reader, ns.Invalidator, ns.Prefixes = p, p, p
}

// Of returns the Proxy of a namespace, or nil if it has no http loader.
func Of(ns *directory.Namespace) *Proxy {
	p, _ := ns.Reader.(*Proxy)
	return p
}

// Client is the listener's side of one request.
type Client interface {
	http.ResponseWriter
	// FromTrustedProxy reports whether the request's forwarding headers can be believed.
	FromTrustedProxy() bool
	// LoadContext returns the context for a read that may load. A hit does not call it.
	LoadContext() context.Context
	// WatchStream is called when a response of unknown length or an upgrade begins. The listener may
	// call end from any goroutine, to cut it off. stop is called when the response has ended.
	WatchStream(end func()) (stop func())
}

// exchange is one client's request.
type exchange struct {
	*Proxy
	w       Client
	r       *http.Request
	target  string
	request httploader.Request
}

// Serve answers a request of any method for target, a path and query. If it returns a problem, it
// has written nothing. It panics with http.ErrAbortHandler if the origin fails in the middle of a body.
// want limits the age of a cached response.
func (p *Proxy) Serve(w Client, r *http.Request, target string, o *httploader.Options, want cache.Want) *problem.Problem {
	ctx := r.Context()
	x := exchange{Proxy: p, w: w, r: r, target: target, request: p.loader.NewRequest(r, target, w.FromTrustedProxy(), o)}
	switch {
	case !x.request.Valid():
		return problem.InvalidRequest("the request target must not contain spaces or control characters")
	case x.request.Looped():
		return &problem.Problem{Status: http.StatusLoopDetected, Code: "loop-detected",
			Detail: "the request has passed through this cache before; loader.http.origin must not lead back to it"}
	}
	var err error
	switch {
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
		err = x.forward(ctx, "method")
	case x.bypasses(o):
		err = x.forward(ctx, "bypass")
	default:
		return x.serveCached(ctx, wanted(want, r.Header, o))
	}
	return problemOf(ctx, err)
}

func problemOf(ctx context.Context, err error) *problem.Problem {
	if err == nil {
		return nil
	}
	return problem.OfRead(ctx, err, true)
}

// bypasses reports whether the response to a GET depends on something that no entry records, or is
// known to be a stream.
func (x *exchange) bypasses(o *httploader.Options) bool {
	h := x.r.Header
	for name := range h {
		switch name {
		case "Upgrade", "If-Match", "If-Unmodified-Since", "X-Http-Method-Override", "X-Http-Method", "X-Method-Override":
			return true
		}
	}
	wantsEvents := slices.ContainsFunc(h["Accept"], func(line string) bool { return strings.Contains(strings.ToLower(line), "text/event-stream") })
	return x.r.ContentLength != 0 || wantsEvents || o.ClientReload && httpfield.HasDirective("no-store", h["Cache-Control"]...) ||
		len(x.request.Key()) > x.policy.Limits.MaxKeyBytes
}

// wanted adds a request's Cache-Control header to want. By default a client cannot cause a load.
func wanted(want cache.Want, h http.Header, o *httploader.Options) cache.Want {
	asked := caching.Wanted(h)
	want.Held, want.Anew = asked.Held, o.ClientReload && (asked.Anew || asked.MaxAge == policy.Off)
	return want
}

func (x *exchange) serveCached(ctx context.Context, want cache.Want) *problem.Problem {
	m := match{client: x.w}
	err := x.find(ctx, &x.request, want, &m)
	switch {
	case m.private != nil:
		err = x.servePrivate(ctx, m.private)
	case err != nil:
	case m.verdict == httploader.Usable:
		x.serveEntry(&m, caching.Status(m.found))
	case want.Held:
		return &problem.Problem{Status: http.StatusGatewayTimeout, Code: "not-cached", Detail: "the request has only-if-cached, and no cached response suits it"}
	case m.verdict == httploader.Validate && !x.hasConditions():
		err = x.validate(ctx, &m)
	case m.verdict == httploader.Mismatch:
		err = x.forward(ctx, "vary-miss")
	default:
		err = x.forward(ctx, "bypass")
	}
	return problemOf(ctx, err)
}

func (x *exchange) serveEntry(m *match, status string) {
	h := x.w.Header()
	h["Cache-Status"] = append(h["Cache-Status"], status)
	respond.Write(x.w, x.r, respond.Value{Namespace: x.namespace, Key: m.key, Found: &m.found, Allow: httploader.Sendable})
}

func (x *exchange) hasConditions() bool {
	h := x.r.Header
	return h["If-None-Match"] != nil || h["If-Modified-Since"] != nil || h["Range"] != nil
}
