package admin

import (
	"context"
	"net/http"
	"strconv"

	"github.com/cocache/cocache/host/config"
	"github.com/cocache/cocache/host/internal/deploy"
	"github.com/cocache/cocache/host/internal/nsname"
	"github.com/cocache/cocache/host/internal/service/fleetstats"
	"github.com/cocache/cocache/host/problem"
	"github.com/cocache/cocache/host/tenant"
	"github.com/cocache/cocache/runtime/cache"
)

// fleetService is a Service that offers the operations in this file.
type fleetService interface {
	diagnoser
	FleetView(ctx context.Context, viewer fleetstats.Viewer) fleetstats.View
	FleetHistory(ctx context.Context, viewer fleetstats.Viewer) fleetstats.Chart
	Routes() []config.Route
	InvalidateKey(ctx context.Context, storageName, key string) (cache.Invalidation, *problem.Problem)
	SweepAll(ctx context.Context) *problem.Problem
	Rollback(ctx context.Context, req deploy.Request, version uint64) (deploy.Deployment, error)
}

// withFleet adapts an operation that needs a fleetService.
func withFleet(run func(*call, fleetService) *problem.Problem) func(*call) *problem.Problem {
	return func(c *call) *problem.Problem {
		if service, ok := c.service.(fleetService); ok {
			return run(c, service)
		}
		return notOffered()
	}
}

func notOffered() *problem.Problem {
	return &problem.Problem{Status: http.StatusNotFound, Code: "not-found", Detail: "this service does not offer the operation"}
}

func (c *call) invalidateAllNamespaces(service fleetService) *problem.Problem {
	if refused := service.SweepAll(c.Request.Context()); refused != nil {
		return refused
	}
	c.log.Info("all caches invalidated", "token", c.client.Token().Principal())
	return c.answer(nil)
}

type fleetAnswer struct {
	fleetstats.View
	Tenant string `json:"tenant,omitempty"` // that the token belongs to
	// Scopes are those of a tenant's token, so that the page offers only what the token may do.
	Scopes []tenant.Scope `json:"scopes,omitempty"`
}

func (c *call) viewer() fleetstats.Viewer {
	return fleetstats.Viewer{SeesAll: c.client.SeesAll(), Tenant: c.client.Token().Tenant, Detail: c.query.Get("namespace"), SeesKeys: c.client.SeesKeys,
		NameOf: func(storage string) (string, bool) {
			return c.client.NameOf(storage), c.client.SeesQualified(nsname.Parse(storage).String())
		}}
}

func (c *call) showFleet(service fleetService) *problem.Problem {
	answer := fleetAnswer{View: service.FleetView(c.Request.Context(), c.viewer())}
	for i, ns := range answer.Namespaces {
		answer.Namespaces[i].LastError = c.visibleFailure(ns.Name, ns.LastError)
	}
	if token := c.client.Token(); token.Tenant != "" {
		answer.Tenant = token.Tenant
		answer.Scopes = token.Scopes
	}
	return c.answer(answer)
}

func (c *call) showHistory(service fleetService) *problem.Problem {
	return c.answer(service.FleetHistory(c.Request.Context(), c.viewer()))
}

type keyInvalidation struct {
	Queued bool `json:"queued"` // Redis could not be reached, and this instance retries
}

func (c *call) invalidateKey(service fleetService) *problem.Problem {
	if c.space.Derived == nil {
		return c.wrongType("invalidate", "only a cache can reload its entries")
	}
	outcome, refused := service.InvalidateKey(c.Request.Context(), c.space.Name, c.Key)
	if outcome.Err != nil {
		refused = problem.Of(c.Request.Context(), outcome.Err)
	}
	return c.answerUnless(keyInvalidation{outcome.Queued}, refused)
}

func (c *call) rollback(service fleetService) *problem.Problem {
	// Here, a token without a list of namespaces sees all of them. That must not let it change their code.
	if !c.client.Token().Sees(c.Namespace) {
		return &problem.Problem{Status: http.StatusForbidden, Code: "forbidden", Detail: "a rollback needs a token that has the scope " +
			string(tenant.Deploy) + " and lists the namespace"}
	}
	version, err := strconv.ParseUint(c.query.Get("version"), 10, 64)
	if err != nil {
		return problem.InvalidRequest("version must be the number of a deployment, or 0 for the configured loader")
	}
	req := deploy.NewRequest(c.space.Name, c.client.Token())
	req.Invalidate = c.flag("invalidate")
	live, err := service.Rollback(c.Request.Context(), req, version)
	if err != nil {
		return c.deploymentsProblem(err)
	}
	return c.answer(live)
}
