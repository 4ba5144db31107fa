package config

import (
	"cmp"
	"strings"
	"time"

	"github.com/cocache/cocache/host/config/document"
	"github.com/cocache/cocache/host/config/routes"
	"github.com/cocache/cocache/loaders/httploader"
	"github.com/cocache/cocache/runtime/policy"
)

// defaultHTTPTimeout is the loads.timeout of a namespace with an http loader. Varnish and nginx wait as long.
const defaultHTTPTimeout = time.Minute

// httpLoader takes the settings of loader.http, and refuses those that only code can use.
func (r *reader) httpLoader(n *document.Node, l *Loader) {
	allow, limits := n.Get("allow"), n.Get("limits")
	const reason = "does not apply to the http loader, which runs no code and reaches only its origin"
	if !hasOAuth(l.Secrets) { // else it is for token URLs
		r.without(reason, allow.Get("http"))
	}
	r.without(reason, n.Get("settings"), allow.Get("namespaces"), allow.Get("databases"), limits.Get("max-memory"),
		limits.Get("max-instances"), limits.Get("max-output-bytes"), limits.Get("max-http-requests"), limits.Get("max-http-bytes"))
	l.Name, l.Settings, l.Secrets = l.source.HTTP.Origin, nil, r.originSecrets(n, l)
	l.AllowNamespaces, l.AllowDatabases = nil, nil
	if !hasOAuth(l.Secrets) {
		l.AllowHTTP = nil
	}
	l.Limits = LoaderLimits{Timeout: l.Limits.Timeout}
	if timeout := limits.Get("timeout"); timeout != nil && inherited(timeout) {
		l.Limits.Timeout = 0 // it is meant for code
	}
	l.HTTP = &l.source.HTTP
	if l.HTTP.H2C && strings.HasPrefix(strings.ToLower(l.HTTP.Origin), "https:") {
		r.Fail(n.Get("http", "h2c"), "applies only to an http:// origin; with https, HTTP/2 is used if the origin offers it")
	}
	l.OriginGranted = true
	l.HTTP.RedirectsGranted = !strings.Contains(strings.Join(l.HTTP.FollowRedirects, " "), "*")
}

// settleHTTP sets the defaults of a namespace with an http loader, before those of the policy.
func (r *reader) settleHTTP(n *document.Node, ns *Namespace) {
	l, p := ns.Loader, &ns.Policy
	if p.Type != policy.Cache {
		r.Fail(n.Get("type"), "must be cache, because responses of the http loader have no version")
	}
	if tags := n.Get("tags"); tags != nil && !inherited(tags) && !p.Tags {
		r.Fail(tags, "must be true with the http loader, because the variants of a response depend on its URL")
	}
	p.Tags = true
	if codec := n.Get("codec"); codec == nil || inherited(codec) {
		p.Codec = policy.Raw
	}
	if ttl := n.Get("ttl"); ttl != nil && !inherited(ttl) && n.Get("loader", "http", "default-ttl") == nil {
		l.HTTP.DefaultTTL = p.TTL
	}
	l.HTTP.LimitsForwards = p.Loads.MaxConcurrent != 0
	if !r.tenant { // the built-in maximum of plans is lower
		p.Loads.Timeout = cmp.Or(p.Loads.Timeout, defaultHTTPTimeout)
	}
	l.Limits.Timeout = cmp.Or(l.Limits.Timeout, p.WithDefaults().Loads.Timeout)
	p.LeaseTTL = cmp.Or(p.LeaseTTL, min(max(l.Limits.Timeout, policy.Default().LeaseTTL), time.Hour))
}

// checkHTTPRoute tells an http loader about a route, and refuses those fields on a route to any other namespace.
func (r *reader) checkHTTPRoute(item *document.Node, route routes.Spec, ns Namespace) {
	if ns.Loader != nil && ns.Loader.Engine == HTTP {
		ns.Loader.HTTP.PassHost = ns.Loader.HTTP.PassHost || route.HTTP.PassHost
		ns.Loader.routes = append(ns.Loader.routes, route)
		r.checkIneffectiveRules(item, &route.HTTP, ns)
		return
	}
	if ns.MayHaveHandler() && ns.Loader.RouteHost == "" && !strings.HasPrefix(route.Host, "*") {
		ns.Loader.RouteHost = routes.NormalizeHost(route.Host)
	}
	for _, f := range httpRouteFields(new(httploader.Options)) {
		r.without("applies only to a namespace with an http loader, which "+ns.Name+" does not have", item.Get(f.Name))
	}
}
