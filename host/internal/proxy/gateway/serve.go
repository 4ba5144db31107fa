package gateway

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"

	"github.com/cocache/cocache/host/internal/access"
	"github.com/cocache/cocache/host/internal/proxy/httpcache"
	"github.com/cocache/cocache/host/internal/routes"
	"github.com/cocache/cocache/host/internal/service/totals"
	"github.com/cocache/cocache/host/internal/tenants/account"
	"github.com/cocache/cocache/host/problem"
	"github.com/cocache/cocache/internal/httpfield"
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
	dropUpgradeOffers(x.Request.Header)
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
func dropUpgradeOffers(h http.Header) {
	for protocol := range httpfield.Members(h["Upgrade"]) {
		name, _, _ := strings.Cut(strings.ToLower(protocol), "/")
		if name == "h2c" || name == "h2" || name == "http" || name == "tls" {
			delete(h, "Upgrade")
		}
	}
}

func (x *exchange) findRoute() *problem.Problem {
	x.target = x.Request.RequestURI
	if !strings.HasPrefix(x.target, "/") { // an absolute URL, "*" or CONNECT
		x.target = x.Request.URL.RequestURI()
	}
	path := pathOf(x.target)
	switch {
	case x.Request.Method == http.MethodConnect || !strings.HasPrefix(path, "/") || strings.Contains(x.target, "#"):
		return problem.InvalidRequest("the request target must be a path with an optional query")
	case routes.HasDotSegment(x.Request.URL.Path):
		return problem.InvalidRequest(`the path must not have a "." or ".." segment, not even between encoded slashes`)
	}
	var known bool
	x.route, known = x.match(path)
	switch {
	case !known:
		return &problem.Problem{Status: http.StatusMisdirectedRequest, Code: "misdirected-host",
			Detail: "no route serves this host; name it in a route or, for routes without a host, in listen.proxy.hosts"}
	case x.route == nil:
		return &problem.Problem{Status: http.StatusNotFound, Code: "not-found", Detail: "no route matches this path"}
	case !x.route.KeyFits(path):
		return &problem.Problem{Status: http.StatusBadRequest, Code: "invalid-key",
			Detail: fmt.Sprintf("invalid key: the route's key for this path exceeds the limit of %d bytes", routes.MaxKeyBytes)}
	}
	return nil
}

func (x *exchange) match(path string) (_ *routes.Route, known bool) {
	return x.Router.Match(routes.NormalizeHost(x.Request.Host), path, x.guard.AllowsHost(x.Request.Host))
}

// leavesRoute reports whether an origin may resolve the path to one that has another route, or none.
func (x *exchange) leavesRoute() bool {
	path := pathOf(x.target)
	for _, spelling := range routes.OtherSpellings(path) {
		if route, _ := x.match(spelling); route != x.route {
			return true
		}
	}
	return false
}

// acquire opens the route's namespace and applies its tenant's limits. The route is the permission, so
// the client is authenticated as in a service without tokens.
func (x *exchange) acquire() (refused *problem.Problem) {
	ctx := x.Request.Context()
	if refused = x.client.Authenticate(ctx, nil, access.Credential{}); refused != nil {
		return refused
	}
	if refused = x.client.AdmitVisitor(x.Namespaces, x.route.Namespace, x.Request); refused != nil {
		x.limit = refused.Limit
		return refused
	}
	if x.namespace, refused = x.client.Acquire(ctx, x.Namespaces, x.route.Namespace); refused != nil {
		return refused
	}
	x.Acquired = x.namespace.Name
	if err := x.client.TakeKeys(x.namespace.Quota, 1); err != nil {
		x.limit = cmp.Or(account.SettingOf(err), totals.NamespaceRateLimit)
		return problem.Of(ctx, err)
	}
	return nil
}

// serveNamespace answers from the acquired namespace.
func (x *exchange) serveNamespace() *problem.Problem {
	if proxy := httpcache.Of(x.namespace); proxy != nil {
		if x.leavesRoute() {
			return problem.InvalidRequest("the path belongs to another route, or to none, once its slashes are decoded and merged and its ;parameters are removed")
		}
		if x.Request.Method == methodPurge && len(x.route.HTTP.Purge) > 0 {
			return x.servePurge(proxy)
		}
		x.hidesHost = !x.route.HTTP.PassHost
		return proxy.Serve(x, x.Request, x.route.URLOf(x.target), x.route.Rules, x.want)
	}
	if x.Request.Method != http.MethodGet && x.Request.Method != http.MethodHead {
		return &problem.Problem{Status: http.StatusMethodNotAllowed, Code: "method-not-allowed", Detail: "this route is read-only; use GET or HEAD", Allow: "GET, HEAD"}
	}
	key := x.route.KeyOf(x.target)
	if x.namespace.Sets != nil {
		return x.serveSet(key)
	}
	return x.serveValue(key)
}

// InvalidatedTags implements httpcache.Client. A write to /products/2/ may change what /products/{id} serves.
func (x *exchange) InvalidatedTags() []string {
	path := pathOf(x.target)
	tags, other := x.route.InvalidatedTags(path), routes.WithOtherEnd(path)
	if route, _ := x.match(other); route != nil && !route.IsPrefix() && route.Namespace == x.route.Namespace {
		tags = append(tags, route.InvalidatedTags(other)...)
	}
	return tags
}

func pathOf(target string) string {
	path, _, _ := strings.Cut(target, "?")
	return path
}
