package gateway

import (
	"strings"
	"sync/atomic"
	"time"

	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/routes"
)

// routeCheckInterval bounds how long a stream outlasts its tenant's route.
const routeCheckInterval = 500 * time.Millisecond

// WatchStream implements httpcache.Client. It ends a tenant's stream when its route no longer leads
// to its namespace: the tenant was deleted, has changed the route, or has lost a grant. Otherwise a
// removed tenant's origin could reach its visitors for ever.
func (x *exchange) WatchStream(end func()) (stop func()) {
	namespace := x.route.Namespace
	if nsname.Parse(namespace).Tenant == "" { // a reload lets running requests finish
		return func() {}
	}
	router, host := x.Router, routes.NormalizeHost(x.Request.Host)
	path, _, _ := strings.Cut(x.target, "?")
	var stopped atomic.Bool
	var check func()
	check = func() {
		if route, _ := router.Match(host, path, false); route == nil || route.Namespace != namespace {
			end()
		} else if !stopped.Load() {
			time.AfterFunc(routeCheckInterval, check)
		}
	}
	first := time.AfterFunc(routeCheckInterval, check)
	return func() {
		stopped.Store(true)
		first.Stop()
	}
}
