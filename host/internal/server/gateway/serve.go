package gateway

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/cocache/cocache/host/config/routes"
	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/namespaces/access"
	"github.com/cocache/cocache/host/internal/namespaces/httpcache"
	"github.com/cocache/cocache/host/internal/tenants/account"
	"github.com/cocache/cocache/host/telemetry/figures"
	"github.com/cocache/cocache/internal/net/httpfield"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/runtime/invalidation"
)

// Serve answers the request, or returns why it does not.
func (x *exchange) Serve() *problem.Problem {
	if x.Starting {
		return problem.Starting()
	}
	if refused := x.findRoute(); refused != nil {
		return refused
	}
	if x.route.CORS.Enabled() && isPreflight(x.Request) {
		return x.servePreflight()
	}
	x.warnOfUntrustedProxy()
	dropUpgradeOffers(x.Sent())
	if refused := x.acquire(); refused != nil {
		return refused
	}
	if refused := x.handlePosition(); refused != nil {
		return refused
	}
	return x.serveNamespace()
}

// dropUpgradeOffers ignores an offer to continue with HTTP/2 or TLS (RFC 9110, section 7.8). Such a
// tunnel to the origin would reach paths that have no route.
func dropUpgradeOffers(h httpfield.Header) {
	for protocol := range httpfield.Members(h.Lines("Upgrade")) {
		name, _, _ := strings.Cut(strings.ToLower(protocol), "/")
		if name == "h2c" || name == "h2" || name == "http" || name == "tls" {
			delete(h.Map, "Upgrade")
		}
	}
}

// acquire opens the route's namespace and applies its tenant's limits. The route is the permission, so
// the client is authenticated as in a service without tokens.
func (x *exchange) acquire() (refused *problem.Problem) {
	ctx, kind := x.Request.Context(), x.kind()
	if refused = x.client.Authenticate(ctx, nil, access.Credential{}); refused != nil {
		return refused
	}
	if refused = x.client.AdmitVisitor(x.Namespaces, x.route.Namespace, x.Request, kind); refused != nil {
		x.limit = refused.Limit
		return refused
	}
	if x.namespace, refused = x.client.Acquire(ctx, x.Namespaces, x.route.Namespace); refused != nil {
		return refused
	}
	x.Acquired = x.namespace.Name
	if err := x.client.TakeKeys(x.namespace.Quota, kind, 1); err != nil {
		x.limit = cmp.Or(account.SettingOf(err), figures.NamespaceRateLimit)
		return problem.Of(ctx, err)
	}
	if kind == account.Invalidation {
		x.SetUrgent()
	}
	if err := x.AdmitUnlessHit(); err != nil {
		return problem.Of(ctx, err)
	}
	return nil
}

// kind returns which allowance the request uses.
func (x *exchange) kind() account.Operation {
	switch method := x.Request.Method; {
	case httpcache.IsSafe(method):
		return account.Ordinary
	case method == methodPurge && x.mayPurge():
		return account.Invalidation
	}
	return account.RouteWrite
}

// serveNamespace answers from the acquired namespace.
func (x *exchange) serveNamespace() *problem.Problem {
	if proxy := httpcache.Of(x.namespace); proxy != nil && !proxy.IsHandler() {
		if refused := x.checkSpellings(); refused != nil {
			return refused
		}
		if x.Request.Method == methodPurge && len(x.route.HTTP.Purge) > 0 {
			return x.servePurge(proxy)
		}
		if !httpcache.IsSafe(x.Request.Method) {
			x.Request = x.Request.WithContext(x.asSender())
		}
		x.hidesHost = !x.route.HTTP.PassHost
		return proxy.Serve(x, x.Request, x.originTarget(), x.route.Rules, x.want)
	}
	if x.otherPaths != nil { // a loader may put its key into a URL
		return refuseDots()
	}
	if x.Request.Method != http.MethodGet && x.Request.Method != http.MethodHead {
		detail := "this route is read-only; use GET or HEAD"
		if isPreflight(x.Request) {
			detail = "this route is read-only, so its loader gets no preflight request; list the page's origin in the route's cors.origins"
		}
		return &problem.Problem{Status: http.StatusMethodNotAllowed, Code: "method-not-allowed", Detail: detail, Allow: "GET, HEAD"}
	}
	key := x.route.KeyOf(x.routedTarget())
	if resolve := x.namespace.Resolve; resolve != nil {
		x.namespace = resolve(x.Request.Context(), key, x.route.InjectsDelimiter(x.path, true))
	}
	proxy := httpcache.Of(x.namespace)
	if x.route.InjectsDelimiter(x.path, proxy != nil) {
		return &problem.Problem{Status: http.StatusBadRequest, Code: "invalid-key",
			Detail: "invalid key: a parameter has a delimiter, such as %2F or %3F, that would make the key name another path or query; use a route without a key"}
	}
	if proxy != nil {
		return x.serveHandler(proxy, key)
	}
	return x.Repeat(func() *problem.Problem {
		if x.namespace.Sets != nil {
			return x.serveSet(key)
		}
		return x.serveValue(key)
	})
}

// serveHandler answers a read from a fetch handler, which may pass the path on to an origin.
func (x *exchange) serveHandler(proxy *httpcache.Proxy, key string) *problem.Problem {
	visit := httploader.Visit{Client: x.Request, Key: key, Trusted: x.FromTrustedProxy(), RouteHost: x.route.Host, Route: x}
	refused := x.checkSpellings()
	if refused == nil {
		visit.Names, visit.Headers, refused = x.loaderHeaders()
	}
	if refused != nil {
		return refused
	}
	return proxy.ServeVisit(x, &visit, x.want)
}

// asSender returns the request's context, in which the method and the route are the sender of invalidations.
func (x *exchange) asSender() context.Context {
	sender := fmt.Sprintf("%.16s through route %s%s", x.Request.Method, x.route.Host, x.route.Path)
	return invalidation.WithSender(x.Request.Context(), invalidation.SenderName(sender))
}

// InvalidatedTags implements httpcache.Client. A write to /products/2/ may change what /products/{id} serves.
func (x *exchange) InvalidatedTags() []string {
	tags, other := x.route.InvalidatedTags(x.path), routes.WithOtherEnd(x.path)
	if route, _ := x.match(other); route != nil && !route.IsPrefix() && route.Namespace == x.route.Namespace {
		tags = append(tags, route.InvalidatedTags(other)...)
	}
	for _, path := range x.otherPaths {
		if route, _ := x.match(path); route != nil && route != x.route {
			tags = append(tags, route.InvalidatedTags(path)...)
		}
	}
	return tags
}
