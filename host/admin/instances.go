package admin

import (
	"context"

	"github.com/cocache/cocache/host/internal/roster"
	"github.com/cocache/cocache/host/problem"
)

// instanceLister is a Service that knows the other instances of its fleet.
type instanceLister interface {
	Instances(ctx context.Context) []roster.Instance
	Conflicts(ctx context.Context, instances []roster.Instance) []string
	Vanished() string
}

// redisChecker is a Service that checks the memory settings of its Redis.
type redisChecker interface {
	RedisWarnings(ctx context.Context) []string
}

// followerLister is a Service that knows how regions follow the home region.
type followerLister interface {
	Followers(ctx context.Context) []RegionFollower
}

// detailed returns the status as the client may see it, with the warnings and followers that probes and metrics omit.
func (c *call) detailed(status Status) Status {
	if checker, ok := c.service.(redisChecker); ok && c.client.SeesAll() && status.Redis.Up {
		if warnings := checker.RedisWarnings(c.Request.Context()); warnings != nil {
			status.Redis.Warnings = &warnings
		}
	}
	if lister, ok := c.service.(followerLister); ok && c.client.SeesAll() && status.Region != nil {
		status.Region.Followers = lister.Followers(c.Request.Context())
	}
	return c.visible(status)
}

// state adds the instances to the status. Probes and metrics omit them, which saves a Redis command.
func (c *call) state() *problem.Problem {
	status := c.detailed(c.service.Status(c.Request.Context()))
	status.Tenant = c.client.Token().Tenant
	if lister, ok := c.service.(instanceLister); ok && c.client.SeesAll() && status.Redis.Up {
		status.Vanished = lister.Vanished()
		if instances := lister.Instances(c.Request.Context()); instances != nil {
			status.Instances = &instances
			if conflicts := lister.Conflicts(c.Request.Context(), instances); conflicts != nil {
				status.Conflicts = &conflicts
			}
		}
	}
	return c.answer(status)
}
