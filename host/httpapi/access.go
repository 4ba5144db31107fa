package httpapi

import (
	"github.com/cocache/cocache/host/httpapi/target"
	"github.com/cocache/cocache/host/internal/access"
	"github.com/cocache/cocache/host/problem"
	"github.com/cocache/cocache/host/tenant"
)

// authenticate finds the request's bearer token among tokens, and counts a failure.
func (c *call) authenticate(tokens *tenant.Access) *problem.Problem {
	refused := c.client.Authenticate(c.Request.Context(), tokens, access.Bearer(c.Request))
	if refused != nil {
		c.stranger()
	}
	return refused
}

// authorize checks the operation's scope, and acquires the namespace if the path names one.
func (c *call) authorize() *problem.Problem {
	if refused := c.client.Authorize(c.scope); refused != nil || c.Resource == target.Listing || c.Resource == target.RegionLog {
		return refused
	}
	space, refused := c.client.Acquire(c.Request.Context(), c.namespaces, c.Namespace)
	if refused == nil {
		c.space, c.Acquired = space, space.Name
	}
	return refused
}

// stillMay repeats both steps once a body has arrived, which can take an hour: the token may have
// expired by then, or a reload may have revoked it.
func (c *call) stillMay() *problem.Problem {
	if refused := c.authenticate(c.latest()); refused != nil {
		return refused
	}
	return c.authorize()
}

// take counts keys against the namespace's rate limit.
func (c *call) take(keys int) *problem.Problem {
	if err := c.client.TakeKeys(c.space.Quota, keys); err != nil {
		return problem.Of(c.Request.Context(), err)
	}
	return nil
}
