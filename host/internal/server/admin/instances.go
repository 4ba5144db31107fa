package admin

import (
	"github.com/cocache/cocache/host/health"
	"github.com/cocache/cocache/host/internal/api/problem"
)

// detailed returns the status as the client may see it, with the warnings and followers that probes and metrics omit.
func (c *call) detailed(status health.Status) health.Status {
	if c.client.SeesAll() && status.Redis.Up {
		status.Redis.Warnings = c.service.RedisWarnings(c.Request.Context())
	}
	if c.client.SeesAll() && status.Region != nil {
		status.Region.Followers = c.service.Followers(c.Request.Context())
	}
	return c.visible(status)
}

// state adds the instances to the status. Probes and metrics omit them, which saves a Redis command.
func (c *call) state() *problem.Problem {
	ctx := c.Request.Context()
	status := c.detailed(c.service.Status(ctx))
	status.Tenant = c.client.Token().Tenant
	if status.Tenant != "" || c.client.SeesAll() {
		status.Disk = c.service.DiskStatus(status.Tenant)
	}
	if c.client.SeesAll() && status.Redis.Up {
		status.Vanished = c.service.Vanished()
		status.Instances = c.service.Instances(ctx)
		if status.Instances != nil {
			status.Conflicts = c.service.Conflicts(ctx, status.Instances)
		}
	}
	return c.answer(status)
}
