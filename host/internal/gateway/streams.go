package gateway

import (
	"context"
	"strings"
	"time"

	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/routes"
)

// routeCheckInterval bounds how long a relayed response outlasts its tenant's route.
const routeCheckInterval = 500 * time.Millisecond

// RelayContext implements httpcache.Client. The context ends when a tenant's route no longer leads
// this request to its namespace: the tenant was deleted, has removed the route, or has lost a grant.
// Otherwise a stream would keep a removed tenant's origin in front of its visitors for ever.
func (x *exchange) RelayContext(ctx context.Context) (context.Context, context.CancelFunc) {
	namespace := x.route.Namespace
	if nsname.Parse(namespace).Tenant == "" { // a reload lets running requests finish
		return ctx, func() {}
	}
	router, host := x.Router, routes.NormalizeHost(x.Request.Host)
	path, _, _ := strings.Cut(x.target, "?")
	ctx, cancel := context.WithCancel(ctx)
	var check func()
	check = func() {
		if route, _ := router.Match(host, path, false); route == nil || route.Namespace != namespace {
			cancel()
		} else if ctx.Err() == nil {
			time.AfterFunc(routeCheckInterval, check)
		}
	}
	first := time.AfterFunc(routeCheckInterval, check)
	return ctx, func() { first.Stop(); cancel() }
}
