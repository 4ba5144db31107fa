package admin_test

import (
	"context"

	"github.com/cocache/cocache/host/health"
	"github.com/cocache/cocache/host/internal/fleet/roster"
)

// The fake is a single healthy instance without regions.

func (*fake) Instances(context.Context) []roster.Instance           { return nil }
func (*fake) Conflicts(context.Context, []roster.Instance) []string { return nil }
func (*fake) DiskStatus(string) *health.Disk                        { return nil }
func (*fake) Vanished() string                                      { return "" }
func (*fake) RedisWarnings(context.Context) []string                { return nil }
func (*fake) Followers(context.Context) []health.RegionFollower     { return nil }
