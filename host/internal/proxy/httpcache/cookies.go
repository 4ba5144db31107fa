package httpcache

// This file finds the routes whose requests pass mostly because of cookies. One analytics cookie is
// enough to keep all of a site's visitors from the cache.

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"golang.org/x/net/http/httpguts"

	"github.com/cocache/cocache/internal/httploader"
)

const (
	maxCountedCookies  = 32 // names for each route
	maxCookieNameBytes = 128
	maxNamedCookies    = 8 // in a message
	maxNamedRoutes     = 3 // in an explanation
	// passesBeforeLog keeps a few requests from causing the message.
	passesBeforeLog = 10
	// passesRemembered is the count at which all of a route's counts are halved, so that they follow its traffic.
	passesRemembered = 1024

	cookieRemedy = "list those that the origin does not need in the route's cookies.ignore, or start the proxy with --ignore-cookie; " +
		"never list a session cookie"
)

// cookieCounts is safe for concurrent use.
type cookieCounts struct {
	mu      sync.Mutex
	byRoute map[string]*routePasses // guarded by mu
}

// routePasses counts the reads of one route that were not cached.
type routePasses struct {
	all, forCookies int
	byCookie        map[string]int
	logged          bool
}

// countCookies counts a pass, and logs the cookies once they have caused most of its route's passes.
func (x *exchange) countCookies(reason httploader.Reason) {
	if reason == httploader.ReasonMethod {
		return
	}
	var names []string
	if reason == httploader.ReasonCredentials {
		names = httploader.CredentialCookies(&x.request)
	}
	x.passes.KeyStats.Passed(x.request.Key(), reason.String(), names)
	route := x.w.RouteName()
	if toLog := x.cookies.count(route, names); toLog != "" {
		x.log.Warn("cookies cause most of the route's passes to the origin, because they count as credentials; "+cookieRemedy,
			"route", route, "cookies", toLog)
	}
}

// count adds a pass that the named cookies have caused, if any. For each route, it returns the cookies to log once.
func (c *cookieCounts) count(route string, names []string) (toLog string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byRoute == nil {
		c.byRoute = map[string]*routePasses{}
	}
	passes := c.byRoute[route]
	if passes == nil {
		passes = &routePasses{byCookie: map[string]int{}}
		c.byRoute[route] = passes
	}
	passes.add(names)
	if !passes.logged && passes.all >= passesBeforeLog {
		toLog = passes.causes()
		passes.logged = toLog != ""
	}
	return toLog
}

// explanation returns a further line that names the routes whose passes are mostly caused by cookies, or "".
func (c *cookieCounts) explanation() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	var clauses []string
	for _, route := range slices.Sorted(maps.Keys(c.byRoute)) {
		if names := c.byRoute[route].causes(); names != "" && len(clauses) < maxNamedRoutes {
			clauses = append(clauses, fmt.Sprintf("the cookies %s cause most passes of the route %q", names, route))
		}
	}
	if clauses == nil {
		return ""
	}
	return "\n" + strings.Join(append(clauses, cookieRemedy), "; ")
}

func (p *routePasses) add(names []string) {
	p.all++
	if len(names) > 0 {
		p.forCookies++
	}
	for _, name := range names {
		switch {
		case len(name) > maxCookieNameBytes || !httpguts.ValidHeaderFieldName(name): // clients choose it, and messages show it
		case p.byCookie[name] > 0 || len(p.byCookie) < maxCountedCookies:
			p.byCookie[strings.Clone(name)]++
		}
	}
	if p.all < passesRemembered {
		return
	}
	p.all /= 2
	p.forCookies /= 2
	for name := range p.byCookie {
		p.byCookie[name] /= 2
	}
	maps.DeleteFunc(p.byCookie, func(_ string, count int) bool { return count == 0 })
}

// causes returns the most frequent cookies, or "" unless cookies have caused most passes.
func (p *routePasses) causes() string {
	if 2*p.forCookies <= p.all {
		return ""
	}
	names := slices.SortedFunc(maps.Keys(p.byCookie), func(a, b string) int {
		return cmp.Or(cmp.Compare(p.byCookie[b], p.byCookie[a]), cmp.Compare(a, b))
	})
	return strings.Join(names[:min(len(names), maxNamedCookies)], ", ")
}
