package httpapi

import (
	"context"

	"github.com/cocache/cocache/host/internal/tenantlog"
	"github.com/cocache/cocache/host/problem"
)

// readLogs returns the namespace's recent loader output and failures from all instances.
func (c *call) readLogs() *problem.Problem {
	if refused := c.take(1); refused != nil {
		return refused
	}
	page, refused := c.logs.Serve(c.r.Context(), c.space.Name, c.query)
	if refused == nil {
		c.writeJSON(page)
	}
	return refused
}

// loading returns the context of a read that may call a loader, whose log entries get the request's ID.
func (c *call) loading() context.Context { return tenantlog.WithRequestID(c.r.Context(), c.id()) }
