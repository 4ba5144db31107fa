package admin

import (
	"context"

	"github.com/cocache/cocache/host/internal/roster"
	"github.com/cocache/cocache/host/problem"
)

// instanceLister is a Service that knows the other instances of its fleet.
type instanceLister interface {
	Instances(ctx context.Context) []roster.Instance
}

// state adds the instances to the status. Probes and metrics omit them, which saves a Redis command.
func (c *call) state() *problem.Problem {
	status := c.visible(c.service.Status(c.Request.Context()))
	if lister, ok := c.service.(instanceLister); ok && c.client.SeesAll() && status.Redis.Up {
		if instances := lister.Instances(c.Request.Context()); instances != nil {
			status.Instances = &instances
		}
	}
	return c.answer(status)
}
