package admin

import (
	"net/http"
	"slices"

	"github.com/cocache/cocache/host/problem"
	"github.com/cocache/cocache/host/tenant"
)

// identify finds who asks, where the operation is not for everybody, and whether they may.
func (c *call) identify() *problem.Problem {
	if c.op.scope == "" {
		return nil
	}
	refused := c.permit(c.op.scope)
	if refused == nil && c.op.whole && !c.seesAll() {
		refused = &problem.Problem{Status: http.StatusForbidden, Code: "forbidden",
			Detail: "this operation requires a token with access to all namespaces"}
	}
	if refused != nil {
		c.metrics.AuthFailed(c.listener)
	}
	return refused
}

func (c *call) permit(scope tenant.Scope) *problem.Problem {
	if c.token = c.access.Identify(tenant.Bearer(c.r.Header["Authorization"])); c.token == nil {
		return problem.Unauthorized()
	}
	if !c.token.May(scope) {
		return problem.Forbidden(string(scope))
	}
	return nil
}

// seesAll is true of a token that names no namespaces: here it is the service's.
func (c *call) seesAll() bool {
	return len(c.token.Namespaces) == 0 || slices.Contains(c.token.Namespaces, tenant.All)
}

// sees reports whether a namespace exists for who asks.
func (c *call) sees(namespace string) bool { return c.seesAll() || c.token.Sees(namespace) }
